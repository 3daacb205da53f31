// SPDX-License-Identifier: Apache-2.0
/** Builds, starts and stops a host and its groups. Internal. */
package dev.balsa.raft.node.host;
