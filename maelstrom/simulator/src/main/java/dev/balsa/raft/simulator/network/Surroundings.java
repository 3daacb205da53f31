// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import dev.balsa.raft.message.MessageCodec;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import java.util.function.LongFunction;

/** What the transports of one world share. The directory has null for a member that is down. */
public record Surroundings(
    SimulatedNetwork network,
    SeededRandom chance,
    Trace trace,
    MessageCodec codec,
    LongFunction<SimulatedTransport> directory) {}
