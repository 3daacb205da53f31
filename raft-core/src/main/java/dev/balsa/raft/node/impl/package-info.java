// SPDX-License-Identifier: Apache-2.0
/** The implementations of {@code RaftNode} and {@code RaftHost}, for Balsa's own modules. */
package dev.balsa.raft.node.impl;
