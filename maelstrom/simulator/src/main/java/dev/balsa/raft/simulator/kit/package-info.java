// SPDX-License-Identifier: Apache-2.0
/**
 * Fixtures for ordinary tests of a typed state machine, with any test framework. {@link
 * dev.balsa.raft.simulator.kit.TestMachine} runs one machine on the test's thread and clock. {@link
 * dev.balsa.raft.simulator.kit.LocalCluster} runs several members with real threads and sockets.
 */
package dev.balsa.raft.simulator.kit;
