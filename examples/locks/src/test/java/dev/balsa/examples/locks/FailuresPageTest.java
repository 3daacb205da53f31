// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.examples.locks.Locks.Renew;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.Codec;
import dev.balsa.server.BalsaServer;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code of docs/3-build/failures.md. */
@Tag("slow")
@Timeout(300)
class FailuresPageTest {
  static class FaultyLocks extends Locks {
    @Override
    protected Long apply(Command command, long index) {
      if (command.equals(new Release("eve"))) {
        throw new NullPointerException("eve has no ticket");
      }
      return super.apply(command, index);
    }
  }

  static class CheckedLocks extends Locks implements Checked {
    record Queue(LinkedHashMap<String, Ticket> tickets) {}

    static final Codec<Queue> QUEUE = Codec.of(Queue.class);

    @Override
    public Snapshot canonicalState() {
      Queue copy = new Queue(new LinkedHashMap<>(state().tickets()));
      return out -> out.write(QUEUE.encode(copy));
    }
  }

  @Test
  void aSkipEndsTheHalt(@TempDir Path directory) throws Exception {
    try (var server = LoneMember.start(BalsaServer.of(new FaultyLocks()), directory)) {
      var locks = server.group();
      long token = locks.propose(new Acquire("zoe", "printer", 3600)).get().value();
      var _ = locks.propose(new Release("eve"));
      await(() -> locks.node().haltedEntry().isPresent());

      HaltedEntry entry = locks.node().haltedEntry().orElseThrow();
      locks.node().skipEntry(entry.index(), Set.of()).get();

      assertThat(entry.command()).contains("eve");
      await(() -> locks.node().haltedEntry().isEmpty());
      assertThat(locks.proposeOnce("renewal", new Renew("zoe")).get().value()).isEqualTo(token);
    }
  }

  @Test
  void aCheckHashesTheCanonicalState(@TempDir Path directory) throws Exception {
    try (var server = LoneMember.start(BalsaServer.of(new CheckedLocks()), directory)) {
      var locks = server.group();
      locks.propose(new Acquire("zoe", "printer", 3600)).get();
      StateCheck check = locks.node().checkState().get(); // on any member
      boolean areEqual = check.verdict() == StateCheck.Verdict.EQUAL;

      assertThat(areEqual).isTrue();
      var tickets = new LinkedHashMap<>(locks.read(Locks::state).get().tickets());
      assertThat(check.replicas().get(0).bytes())
          .isEqualTo(CheckedLocks.QUEUE.encode(new CheckedLocks.Queue(tickets)).length);
    }
  }
}
