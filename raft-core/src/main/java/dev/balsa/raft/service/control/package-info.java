// SPDX-License-Identifier: Apache-2.0
/** What Balsa's own code may ask of a typed state machine. */
package dev.balsa.raft.service.control;
