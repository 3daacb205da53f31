// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import org.jspecify.annotations.NullMarked;

/**
 * A copy of a shard that has never served. Its components cannot change.
 *
 * @param idleMillis the time since the reporting host saw it advance
 */
@NullMarked
record CopyReport(long group, long idleMillis) {}
