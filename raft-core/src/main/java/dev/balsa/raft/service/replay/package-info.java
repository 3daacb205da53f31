// SPDX-License-Identifier: Apache-2.0
/** Compares a replayed entry with its first run. Not exported. */
package dev.balsa.raft.service.replay;
