// SPDX-License-Identifier: Apache-2.0
/** Decides whether a command or a query runs now, waits, or is refused for overload. Internal. */
package dev.balsa.raft.node.admission;
