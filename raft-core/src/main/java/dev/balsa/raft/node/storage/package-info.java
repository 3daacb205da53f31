// SPDX-License-Identifier: Apache-2.0
/** Writes to and reads from the log engine, off the event loop. Internal. */
package dev.balsa.raft.node.storage;
