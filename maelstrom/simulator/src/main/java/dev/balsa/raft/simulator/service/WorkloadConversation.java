// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.Chance;
import dev.balsa.raft.simulator.Workload;

/** Commands of which only the bytes are known; a third of the questions are reads. */
public record WorkloadConversation<R>(Workload workload) implements Conversation<R> {
  private static final int READ_ONE_IN = 3;

  @Override
  public Question<R> next(Chance chance, long client, long sequence) {
    byte[] command = chance.oneIn(READ_ONE_IN) ? null : workload.command(chance, client, sequence);
    return () -> command;
  }
}
