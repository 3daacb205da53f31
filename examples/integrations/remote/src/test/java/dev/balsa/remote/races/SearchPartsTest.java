// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the parts of the search that are not random. {@code .ci/races} runs the search itself. */
class SearchPartsTest {
  private final Run run = new Run(1);

  @Test
  void eachInjectedRaceStillFitsItsSourceFile() throws IOException {
    for (InjectedRace race : InjectedRace.values()) {
      assertThat(race.editedSource(Path.of("../../.."))).as(race.name()).isNotEmpty();
    }
  }

  @Test
  void anOpenFutureAndAnUntypedFailureAreFaults() throws InterruptedException {
    run.calls.add("open", new CompletableFuture<>());
    run.calls.add("backup", CompletableFuture.failedFuture(new IOException()));
    run.calls.add("served", CompletableFuture.completedFuture(1));

    run.calls.checkFutures(Duration.ZERO);

    assertThat(run.faults())
        .containsExactly(
            "a future never ends: open",
            "backup ends with an untyped failure: java.io.IOException");
  }

  @Test
  void aCommandThatIsLostRepeatedOrAppliedAfterItsRefusalIsAFault() {
    RaftException refusal = new RefusedException(new Refusal(Refusal.Reason.STOPPED, 0));
    run.calls.command("refused", add -> CompletableFuture.failedFuture(refusal));
    run.calls.command("lost", add -> CompletableFuture.completedFuture(1));
    run.calls.command("repeated", add -> new CompletableFuture<>());
    run.calls.command("correct", add -> CompletableFuture.completedFuture(1));

    run.calls.checkCommands(List.of(1L, 3L, 3L, 4L));

    assertThat(run.faults())
        .containsExactly(
            "lost is SERVED, and was applied 0 times",
            "refused is REFUSED, and was applied 1 times",
            "repeated is OPEN, and was applied 2 times");
  }

  @Test
  @Tag("slow")
  void aDatabaseThatStaysOpenIsAFault() {
    new IndexDatabase(run, new AtomicLong()).checkClosedOnce();

    assertThat(run.faults()).containsExactly("a database was closed 0 times");
  }
}
