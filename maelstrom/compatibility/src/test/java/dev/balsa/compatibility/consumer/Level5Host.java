// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.shard.Shards;
import java.io.InputStream;
import java.io.PrintStream;

/**
 * A {@link Level4Host} with the calls of feature level 5. It may use only the API of 792c0118. It
 * takes the same arguments.
 */
public final class Level5Host extends Level4Host {

  private Level5Host(RaftHost host, Shards<Counters.Command, Long, Counters> shards) {
    super(host, shards);
  }

  public static void main(String[] arguments) throws Exception {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws Exception {
    serveWithMigrations(arguments, Level5Host::new, new Requests(in, out));
  }

  @Override
  Object answer(String[] words) {
    return switch (words[0]) {
      case "branch" -> branch(number(words, 1));
      case "open-ordered" -> shards.client(number(words, 1)).openOrderedSession().join().id();
      case "send-ordered" -> sendOrdered(number(words, 1), number(words, 2), number(words, 3));
      default -> super.answer(words);
    };
  }

  private Object sendOrdered(long shard, long session, long sequence) {
    Counters.Command add = new Counters.Add("ordered", 1);
    return outcome(shards.client(shard).proposeInSession(session, sequence, 0, add));
  }

  private String branch(long shard) {
    Membership.Branch branch = current(shards.replica(shard).join().node()).branch();
    return "term=%s index=%s absent=%s epochs=%s"
        .formatted(
            branch.last().term(),
            branch.last().index(),
            branch.absentVoters(),
            branch.bootEpochs());
  }
}
