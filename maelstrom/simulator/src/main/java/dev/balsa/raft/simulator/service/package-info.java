// SPDX-License-Identifier: Apache-2.0
/** The user's service in the world: its state machine watched, its clients' history judged. */
package dev.balsa.raft.simulator.service;
