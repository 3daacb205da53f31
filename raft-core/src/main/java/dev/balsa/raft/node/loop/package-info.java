// SPDX-License-Identifier: Apache-2.0
/** The event loop: feeds the cores of its groups and carries out their Readys. Internal. */
package dev.balsa.raft.node.loop;
