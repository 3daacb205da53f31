// SPDX-License-Identifier: Apache-2.0
/**
 * Membership changes and the feature level: what the host checks before the core appends them.
 * Internal.
 */
package dev.balsa.raft.node.reconfig;
