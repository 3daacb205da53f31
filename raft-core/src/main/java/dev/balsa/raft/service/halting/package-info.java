// SPDX-License-Identifier: Apache-2.0
/** How the members agree to skip an entry at which a typed state machine has halted. */
package dev.balsa.raft.service.halting;
