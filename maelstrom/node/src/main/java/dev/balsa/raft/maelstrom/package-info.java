// SPDX-License-Identifier: Apache-2.0

/**
 * A member as Maelstrom drives it: one line of JSON is one message, on standard input and output.
 * {@link dev.balsa.raft.maelstrom.MaelstromNode} runs your own state machine that way.
 *
 * <pre>
 *   stdin -> Main -> Node -> Member -> RaftNode -> machine   clients' requests
 *                       \-> MaelstromTransport -> RaftNode   peers' messages
 *   stdout &lt;- Lines &lt;- all of them
 * </pre>
 */
package dev.balsa.raft.maelstrom;
