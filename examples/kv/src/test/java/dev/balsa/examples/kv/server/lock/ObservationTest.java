// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.lock;

import static dev.balsa.examples.kv.server.ServiceFixture.assertFails;
import static dev.balsa.examples.kv.server.ServiceFixture.bytes;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.proto.LeaderRequest;
import dev.balsa.examples.kv.proto.LeaderResponse;
import dev.balsa.examples.kv.proto.UnlockRequest;
import dev.balsa.examples.kv.server.ServiceFixture;
import dev.balsa.examples.kv.server.grpc.KvService;
import dev.balsa.examples.kv.store.KeyVersion;
import dev.balsa.examples.kv.store.RevisionLog;
import dev.balsa.examples.kv.store.State;
import dev.balsa.raft.model.Refusal;
import io.grpc.Context;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How those are served who want to know who leads an election. */
@Timeout(300)
class ObservationTest {
  private static final LeaderRequest ELECTION =
      LeaderRequest.newBuilder().setName(bytes("e")).build();

  private final ServiceFixture fixture = new ServiceFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private void delete(String key) {
    fixture.lock.unlock(UnlockRequest.newBuilder().setKey(bytes(key)).build());
  }

  @Test
  void whoWantsALeaderIsToldWhenThereIsNone() {
    fixture.put("e/1", "one");
    Iterator<LeaderResponse> patient = fixture.election.observe(ELECTION);
    Iterator<LeaderResponse> observed =
        ServiceFixture.wantingLeader(fixture.election).observe(ELECTION);
    assertThat(observed.next().getKv().getValue()).isEqualTo(bytes("one"));
    fixture.replica.refusal = Refusal.Reason.NO_LEADER;
    fixture.timer.advance(3_000);
    assertFails(KvError.NO_LEADER, observed::hasNext);
    fixture.replica.refusal = null;
    fixture.put("e/1", "uno");
    assertThat(patient.next().getKv().getValue()).isEqualTo(bytes("one"));
    assertThat(patient.next().getKv().getValue()).isEqualTo(bytes("uno"));
  }

  /**
   * It was still to make sure that it is up to date: that others are served must not depend on it.
   */
  @Test
  void whoWasToldSoHearsNoMore() {
    fixture.put("e/1", "one");
    Iterator<LeaderResponse> other = fixture.election.observe(ELECTION);
    assertThat(other.next().getKv().getValue()).isEqualTo(bytes("one"));
    fixture.replica.refusal = Refusal.Reason.TIMED_OUT;
    Iterator<LeaderResponse> observed =
        ServiceFixture.wantingLeader(fixture.election).observe(ELECTION);
    fixture.replica.refusal = Refusal.Reason.NO_LEADER;
    fixture.timer.advance(3_000);
    assertFails(KvError.NO_LEADER, observed::hasNext);
    fixture.replica.refusal = null;
    fixture.timer.advance(100);
    fixture.put("e/1", "uno");
    assertThat(other.next().getKv().getValue()).isEqualTo(bytes("uno"));
  }

  @Test
  void whoGoesAwayIsForgotten() {
    Context.CancellableContext client = Context.current().withCancellation();
    client.run(() -> ServiceFixture.wantingLeader(fixture.election).observe(ELECTION));
    assertThat(fixture.leaderWatch.size()).isEqualTo(1);
    client.cancel(null);
    assertThat(fixture.leaderWatch.size()).isZero();
  }

  @Test
  void whoLeadsAmongManyIsFoundInTheBackground() throws Exception {
    for (int i = 0; i <= KvService.MAX_QUICK_KEYS; i++) {
      fixture.put("e/" + i, "");
    }
    Queue<Runnable> tasks = new ArrayDeque<>();
    fixture.background = tasks::add;
    ListenableFuture<LeaderResponse> leader = fixture.futureElection.leader(ELECTION);
    assertThat(leader.isDone()).isFalse();
    tasks.remove().run();
    assertThat(leader.get(DEADLINE_SECONDS, TimeUnit.SECONDS).getKv().getKey())
        .isEqualTo(bytes("e/0"));
  }

  @Test
  void aQueueIsLookedAtOnlyWhenItsHeadMayBeAnother() {
    fixture.put("e/2", "two");
    fixture.put("e/1", "one");
    fixture.put("e/2", "due");
    fixture.put("e/3", "three");
    delete("e/3");
    delete("e/2");
    State state = fixture.machine.state();
    RevisionLog writes = state.log();
    QueueHead head = new QueueHead(Queues.range(bytes("e")));
    assertThat(head.follow(writes.get(0), state).key()).isEqualTo("e/2".getBytes());
    for (int i = 1; i < 5; i++) {
      assertThat(head.follow(writes.get(i), /* state= */ null).key()).isEqualTo("e/2".getBytes());
    }
    assertThat(head.follow(writes.get(5), state).key()).isEqualTo("e/1".getBytes());
  }

  @Test
  void whoFollowsAQueueKnowsItsHead() {
    Random random = new Random(1);
    for (int i = 0; i < 1_000; i++) {
      String key = "e/" + random.nextInt(4);
      if (random.nextBoolean()) {
        fixture.put(key, "" + i);
      } else {
        delete(key);
      }
    }
    State state = fixture.machine.state();
    QueueHead head = new QueueHead(Queues.range(bytes("e")));
    for (int i = 0; i < state.log().size(); i++) {
      KeyVersion write = state.log().get(i);
      assertThat(head.follow(write, state))
          .isSameAs(Queues.head(state, Queues.range(bytes("e")), write.modRevision()));
    }
  }
}
