// SPDX-License-Identifier: Apache-2.0
/** Questions to the other members of a group, and how far each has applied. */
package dev.balsa.raft.node.control;
