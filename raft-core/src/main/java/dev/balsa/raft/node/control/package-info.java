// SPDX-License-Identifier: Apache-2.0
/** The host's half of replicated time and application versions. */
package dev.balsa.raft.node.control;
