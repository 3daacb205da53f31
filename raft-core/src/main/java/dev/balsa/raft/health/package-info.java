// SPDX-License-Identifier: Apache-2.0
/**
 * Internal: what clients get from a host, and whether its state machines advance. The host, the
 * service layer and the remote port share it.
 */
package dev.balsa.raft.health;
