// SPDX-License-Identifier: Apache-2.0

/** An example of a user's state machine under Maelstrom. It uses only the published API. */
package dev.balsa.raft.maelstrom.example;
