// SPDX-License-Identifier: Apache-2.0
/**
 * What every layer of a host shares: settings, state, metrics, mailboxes and the handle of a group.
 * Internal.
 */
package dev.balsa.raft.node.context;
