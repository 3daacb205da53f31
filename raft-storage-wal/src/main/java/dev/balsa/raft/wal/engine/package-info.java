// SPDX-License-Identifier: Apache-2.0
/** The implementation of {@code Wal}: opening a directory, and the tools for a stopped one. */
package dev.balsa.raft.wal.engine;
