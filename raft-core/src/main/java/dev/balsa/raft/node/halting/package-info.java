// SPDX-License-Identifier: Apache-2.0
/** Watches a replica that is halted or reopens its database. */
package dev.balsa.raft.node.halting;
