// SPDX-License-Identifier: Apache-2.0
/** Finds and replaces corrupt entries and snapshots. Internal. */
package dev.balsa.raft.node.repair;
