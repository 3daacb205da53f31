// SPDX-License-Identifier: Apache-2.0
/** Internal: the hash function of backups, checkpoints, sessions and state checks. */
@NullMarked
package dev.balsa.raft.digest;

import org.jspecify.annotations.NullMarked;
