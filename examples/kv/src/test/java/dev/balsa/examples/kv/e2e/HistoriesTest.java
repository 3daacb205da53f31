// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static dev.balsa.raft.waiting.Waits.pause;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.RecordedWatch.Interest;
import dev.balsa.examples.kv.launcher.MemberProcess;
import dev.balsa.examples.kv.proto.CompactionRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Linearizability;
import dev.balsa.raft.checker.Moment;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import dev.balsa.raft.checker.Verdict;
import dev.balsa.raft.checker.model.RevisionedKeyValue;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Delete;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Input;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Output;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Put;
import dev.balsa.raft.checker.model.RevisionedKeyValue.PutIf;
import dev.balsa.raft.checker.model.RevisionedKeyValue.Written;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * What clients of real members were told, while these are killed and paused, members come and go,
 * and the past is compacted all the time: reads and writes are linearizable, and watches keep their
 * promises. {@code -Dhistories.rounds=50} goes on for longer than a build should.
 */
@Tag("e2e")
@Timeout(3600)
class HistoriesTest {
  private static final int ROUNDS = Integer.getInteger("histories.rounds", 1);
  private static final long COMPACTION_MILLIS = 200;

  private static final Duration PATIENCE = Duration.ofSeconds(2);

  /** So far behind the newest revision is compacted: not far, for a member that was paused. */
  private static final int KEPT = 50;

  private final AtomicLong lastCompacted = new AtomicLong();
  private volatile boolean stopping;

  @Test
  void clientsAreToldTheTruth() throws Exception {
    try (Cluster cluster = Cluster.start("histories", 3)) {
      List<RecordedWatch> watches =
          List.of(
              new RecordedWatch(cluster, 0, Interest.ALL),
              new RecordedWatch(cluster, 1, Interest.ALL),
              new RecordedWatch(cluster, 2, Interest.ALL),
              new RecordedWatch(cluster, 0, new Interest("b", "c", true, true)),
              new RecordedWatch(cluster, 1, new Interest("a", "z", false, true)),
              new RecordedWatch(cluster, 2, new Interest("a", "z", true, false)));
      Thread compactor = new Thread(() -> compact(cluster, watches), "compactor");
      try (StoreLoad load = StoreLoad.start(cluster)) {
        compactor.start();
        for (int round = 0; round < ROUNDS; round++) {
          load.awaitProgress(200);
          disturb(cluster, load);
        }
        judge(cluster, watches, load.stop());
      } finally {
        stopping = true;
        compactor.join();
        watches.forEach(RecordedWatch::close);
      }
    }
  }

  private void judge(
      Cluster cluster,
      List<RecordedWatch> watches,
      History<Input<String, String>, Output<String>> history) {
    long last = cluster.client(1).put("the", "end").getHeader().getRevision();
    watches.forEach(watch -> watch.awaitTold(last));
    WatchJudge judge = new WatchJudge();
    judge.written(last, "the", true, "end");
    history.forEach(operation -> tell(judge, operation));
    judge.judge(
        watches.stream().flatMap(watch -> watch.parts().stream()).toList(),
        last,
        lastCompacted.get());
    var report =
        Linearizability.check(
            new RevisionedKeyValue<>(), settled(history, judge.revisionsByValue()));
    System.out.println(history.size() + " calls, " + last + " revisions; " + report.verdict());
    assertThat(report.verdict()).as("%s", report).isEqualTo(Verdict.LINEARIZABLE);
  }

  private static void disturb(Cluster cluster, StoreLoad load) {
    MemberProcess leader = cluster.awaitLeader();
    leader.kill();
    load.awaitProgress(100);
    cluster.start(leader);
    cluster.awaitServing(leader);
    MemberProcess paused = cluster.othersThan(cluster.awaitLeader()).get(0);
    paused.pause();
    load.awaitProgress(200);
    paused.resume();
    cluster.awaitServing(paused);
    String endpoint = leader.endpoint();
    String added =
        Shell.etcdctl(endpoint, "member", "add", "x", "--learner", "--peer-urls=http://127.0.0.1:1")
            .succeeds()
            .out();
    load.awaitProgress(50);
    String id = added.replaceFirst("(?s)Member +([0-9a-f]+) added.*", "$1");
    Shell.etcdctl(endpoint, "member", "remove", id).succeeds();
  }

  /** Gives up the past as soon as possible, and has watches told how far they are. */
  private void compact(Cluster cluster, List<RecordedWatch> watches) {
    for (int turn = 0; !stopping; turn++) {
      pause(COMPACTION_MILLIS);
      Client client = cluster.client(1 + turn % 3);
      try {
        KVGrpc.KVBlockingStub keys = client.keys(PATIENCE);
        long revision = keys.range(Client.read("a")).getHeader().getRevision() - KEPT;
        if (revision > lastCompacted.get()) {
          // Even if nobody answers, it may happen.
          lastCompacted.set(revision);
          keys.compact(CompactionRequest.newBuilder().setRevision(revision).build());
        }
      } catch (StatusRuntimeException e) {
        client.reconnect();
      }
      watches.forEach(RecordedWatch::askForProgress);
    }
  }

  /**
   * The history with what the writers could not know: no two write the same value, so watches tell
   * whether a put of unknown outcome was done, and in which revision. Without that the search for
   * an order has to try everything.
   */
  private static History<Input<String, String>, Output<String>> settled(
      History<Input<String, String>, Output<String>> history, Map<String, Long> revisions) {
    List<Operation<Input<String, String>, Output<String>>> settled = new ArrayList<>();
    Moment end = new Moment(Long.MAX_VALUE - 1, System.nanoTime());
    for (Operation<Input<String, String>, Output<String>> each : history) {
      String value = value(each.input());
      if (each.outcome() != Outcome.UNKNOWN || value.isEmpty()) {
        settled.add(each);
        continue;
      }
      Long revision = revisions.get(value);
      settled.add(
          new Operation<>(
              each.id(),
              each.process(),
              each.input(),
              each.call(),
              end,
              revision == null ? Outcome.FAILED : Outcome.OK,
              revision == null ? null : new Written<>(revision, true)));
    }
    return new History<>(settled);
  }

  /** What it writes; empty if it puts nothing. */
  private static String value(Input<String, String> input) {
    if (input instanceof Put<String, String> put) {
      return put.value();
    }
    return input instanceof PutIf<String, String> put ? put.value() : "";
  }

  /** What the writer was told of this is part of the truth. */
  private static void tell(
      WatchJudge judge, Operation<Input<String, String>, Output<String>> operation) {
    if (!(operation.output() instanceof Written<String> written) || !written.happened()) {
      return;
    }
    Input<String, String> input = operation.input();
    for (String name : StoreLoad.names(input.key())) {
      judge.written(written.revision(), name, !(input instanceof Delete), value(input));
    }
  }
}
