// SPDX-License-Identifier: Apache-2.0
/** Takes, fetches and removes snapshots, and compacts the log. Internal. */
package dev.balsa.raft.node.snapshot;
