// SPDX-License-Identifier: Apache-2.0
/**
 * Proposals, reads and other client requests, from the inbox to the end of their futures. Internal.
 */
package dev.balsa.raft.node.request;
