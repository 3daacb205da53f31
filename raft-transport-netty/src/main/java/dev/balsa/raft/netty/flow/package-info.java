// SPDX-License-Identifier: Apache-2.0
/** Paces entries to what a link carries, so that heartbeats and other groups pass them. */
package dev.balsa.raft.netty.flow;
