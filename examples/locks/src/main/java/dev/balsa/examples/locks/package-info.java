// SPDX-License-Identifier: Apache-2.0

/**
 * Fair locks with leases and fencing tokens, on one group. {@code Locks} and {@code LockService}
 * are the service, which docs/1-start/locks.md builds; the other classes are the programs of {@code
 * bin/locks}.
 */
@NullMarked
package dev.balsa.examples.locks;

import org.jspecify.annotations.NullMarked;
