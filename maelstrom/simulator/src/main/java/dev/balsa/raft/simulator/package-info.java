// SPDX-License-Identifier: Apache-2.0
/**
 * A deterministic world for replicated services: the real core, host, log and codec in one thread,
 * under virtual time, on a simulated network and simulated disks, from one seed.
 *
 * <p>{@link dev.balsa.raft.simulator.Simulation} is the door. A run draws everything from {@link
 * dev.balsa.raft.simulator.Chance}: delays, crashes, what clients do, in which order workers turn.
 * The same seed gives the same run, event for event, which {@link
 * dev.balsa.raft.simulator.SeedResult#traceHash} shows.
 *
 * <p>This package and {@link dev.balsa.raft.simulator.kit} are the whole API. Behind it:
 *
 * <pre>{@code
 * nemesis -> { mistake, sharded, story } -> fault -> cluster -> client -> host
 *     -> { network, disk, search } -> service -> { lint, coverage, check, time }
 * }</pre>
 *
 * <p>None of these depends on this package. {@code tool}, the command line, is built on it.
 */
package dev.balsa.raft.simulator;
