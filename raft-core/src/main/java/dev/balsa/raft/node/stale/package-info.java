// SPDX-License-Identifier: Apache-2.0
/**
 * Compares logs with peers, to detect a stale directory and to decide whether it may go on.
 * Internal.
 */
package dev.balsa.raft.node.stale;
