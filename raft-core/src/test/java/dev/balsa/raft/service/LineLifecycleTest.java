// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.load.Source;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.port.PortAttempts;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a caller's line must keep when it is cut back, and must not keep when the caller is gone.
 */
@Tag("slow")
class LineLifecycleTest {
  private final SlowGroup slow = new SlowGroup();
  private final long leader = slow.group.leader();

  /** Stands for a remote connection. */
  private record Connection(Object caller, boolean isPatient) implements Source {}

  @AfterEach
  void close() {
    slow.close();
  }

  private TypedClient<Long, Long> clientOf(Object caller, boolean isPatient) {
    return PortAttempts.of(slow.handle(leader).client(), new Connection(caller, isPatient));
  }

  private void finish(List<? extends CompletableFuture<?>> calls) {
    long end = slow.nowMillis + 120_000;
    while (!calls.stream().allMatch(CompletableFuture::isDone)) {
      assertThat(slow.nowMillis).as("the time at which calls are still open").isLessThan(end);
      slow.step();
    }
  }

  private WeakReference<Object> sendBurst(boolean isPatient) {
    Object caller = new Object();
    var client = clientOf(caller, isPatient);
    finish(Stream.generate(() -> client.propose(200L)).limit(60).toList());
    return new WeakReference<>(caller);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberKeepsNoReferenceToAClosedConnection(boolean isPatient) {
    WeakReference<Object> gone = sendBurst(isPatient);
    sendBurst(isPatient); // the member may remember its most recent commands
    slow.run(10_000);
    System.gc();
    assertThat(gone.get()).isNull();
  }

  @Test
  void cuttingALineBackKeepsItsWaitingCloses() {
    var sessions = Stream.generate(slow.handle(leader)::openSession).limit(60).toList();
    finish(sessions);
    var client = clientOf(new Object(), false);
    List<CompletableFuture<?>> closes = new ArrayList<>();
    List<CompletableFuture<?>> commands = new ArrayList<>();
    // For a minute, the caller offers twice the capacity and closes a session each second.
    for (var session : sessions) {
      Stream.generate(() -> client.propose(200L)).limit(10).forEach(commands::add);
      closes.add(client.closeSession(session.join().id()));
      slow.run(1000);
    }
    finish(commands);
    finish(closes);

    assertThat(commands).anyMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(closes).noneMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(TypedControl.find(slow.handle(leader).node()).orElseThrow().openSessions()).isZero();
  }
}
