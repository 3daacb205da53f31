// SPDX-License-Identifier: Apache-2.0
/** Connects a typed state machine's features to the group that runs it. */
package dev.balsa.raft.service.parts;
