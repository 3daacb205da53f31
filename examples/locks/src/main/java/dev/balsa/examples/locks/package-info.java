// SPDX-License-Identifier: Apache-2.0

/**
 * Fair locks with leases and fencing tokens, on one group. {@code Locks} and {@code LockServer} are
 * the service, which docs/1-start/locks.md builds; the other classes are its command-line client.
 */
@NullMarked
package dev.balsa.examples.locks;

import org.jspecify.annotations.NullMarked;
