// SPDX-License-Identifier: Apache-2.0
/** A node's files, and the faults that a test injects into them. Not API. */
package dev.balsa.raft.maelstrom.disk;
