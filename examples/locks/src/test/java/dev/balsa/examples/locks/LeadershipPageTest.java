// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.Waits.await;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.server.BalsaServer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code of docs/3-build/requests.md. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("FutureReturnValueIgnored") // the next round repeats a refused release
class LeadershipPageTest {
  static void releaseDead(
      TypedGroup<Command, Long, Locks> locks, Supplier<List<String>> deadOwners) {
    long term = locks.readyTerm(); // 0 unless this member leads
    if (term != 0) {
      for (String owner : deadOwners.get()) {
        locks.proposeAsLeader(term, new Release(owner));
      }
    }
  }

  @Test
  void theLeaderReleasesADeadOwnersLock(@TempDir Path directory) throws Exception {
    Supplier<List<String>> deadOwners = () -> List.of("zoe");
    var timer = Executors.newSingleThreadScheduledExecutor();
    var service = BalsaServer.of(Locks.PROTOCOL, new Locks(), Locks::holder);
    service.onStart(
        server -> {
          Runnable job = () -> releaseDead(server.group(), deadOwners);
          timer.scheduleWithFixedDelay(job, 0, 1, TimeUnit.SECONDS);
        });
    try (var server = LoneMember.start(service, directory)) {
      var locks = server.group();
      locks.propose(new Acquire("zoe", "printer", 3600)).get();
      long next = locks.propose(new Acquire("max", "printer", 3600)).get().value();
      await(() -> locks.read(machine -> machine.holder("printer")).get() == next);
    } finally {
      timer.shutdownNow();
    }
  }
}
