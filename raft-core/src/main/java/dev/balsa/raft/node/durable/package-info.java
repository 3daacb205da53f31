// SPDX-License-Identifier: Apache-2.0
/** Durable state machines: their directories, flushes, checkpoints and transfers. Internal. */
package dev.balsa.raft.node.durable;
