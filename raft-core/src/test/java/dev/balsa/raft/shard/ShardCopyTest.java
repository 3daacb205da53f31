// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shard 8 is created on hosts 2 to 4, as a copy of shard 7 on hosts 1 to 3. */
@Tag("slow")
class ShardCopyTest {
  private static final long COPY = 8;
  private static final Set<Long> TARGETS = Set.of(2L, 3L, 4L);

  @TempDir Path root;
  private Hosts hosts = new Hosts();

  private Backup backUp(long host, long group) throws IOException {
    Path file = Files.createTempFile(root, "backup", ".tar");
    try (GroupImage image = hosts.await(hosts.on(host).capture(group));
        OutputStream out = Files.newOutputStream(file)) {
      image.writeTo(out);
    }
    return Backup.open(file);
  }

  private Applied<Long> add(long shard, String key, long amount) {
    return hosts.await(hosts.on(2).client(shard).proposeOnce(key, new Leases.Add(amount)));
  }

  private Backup begin() throws IOException {
    hosts.begin();
    add(SHARD, "first", 5);
    return backUp(1, SHARD);
  }

  private CompletableFuture<Boolean> copy(long host, Backup backup) {
    return hosts.on(host).createFrom(COPY, TARGETS, backup, SHARD);
  }

  private Status status(long host, long shard) {
    return hosts.running.get(host).find(shard).orElseThrow().status();
  }

  private Phase phase() {
    return hosts.await(hosts.on(1).info(COPY)).phase();
  }

  private void assertTotal(long total) {
    for (long host : TARGETS) {
      assertThat(hosts.await(hosts.on(host).<Long>read(COPY, leases -> leases.total)))
          .isEqualTo(total);
    }
  }

  @Test
  void aCopyHasTheStateKeysDeadlinesAndVersionAndHigherIndexes() throws IOException {
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.versions.put(id, 2));
    hosts.begin();
    hosts.await(hosts.on(1).raiseVersion(2));
    Applied<Long> first = add(SHARD, "first", 5);
    hosts.propose(1, new Leases.Grant(20_000));
    Backup backup = backUp(1, SHARD);

    assertThat(hosts.await(hosts.on(4).needsCopy(COPY, TARGETS))).isTrue();
    assertThat(hosts.await(copy(4, backup))).isTrue();

    Status copy = status(4, COPY);
    assertThat(TARGETS).allMatch(copy.membership()::isVoter);
    assertThat(copy.membership().featureLevel()).isEqualTo(RaftHost.supportedFeatureLevel());
    assertThat(copy.hardState().term()).isGreaterThan(status(1, SHARD).hardState().term());
    assertThat(copy.membership().originId()).isNotEqualTo(status(1, SHARD).membership().originId());
    assertThat(add(COPY, "first", 5))
        .returns(true, Applied::isDuplicate)
        .returns(first.index(), Applied::index);
    Applied<Long> negated = hosts.await(hosts.on(4).client(COPY).propose(new Leases.Negate()));
    assertThat(negated.index()).isGreaterThan(backup.part(SHARD).index());
    hosts.run(20_000);
    assertThat(hosts.await(hosts.on(3).<Integer>read(COPY, leases -> leases.fired.size()))).isOne();
    assertTotal(-5);
    hosts.assertPlaced(5, List.of(1L, 2L, 3L));
  }

  @Test
  void aCopyOfACopyHasHigherIndexesAgain() throws IOException {
    hosts.await(copy(4, begin()));
    long index = add(COPY, "second", 1).index();
    hosts.await(hosts.on(2).createFrom(9, Set.of(2L), backUp(4, COPY), COPY));

    Applied<Long> third = add(9, "third", 1);
    assertThat(third.value()).isEqualTo(7);
    assertThat(Founding.generationOf(third.index())).isGreaterThan(Founding.generationOf(index));
  }

  @Test
  void theSourceIsNotRestoredFromBeforeTheCopyUnlessThatIsConfirmed() throws IOException {
    Backup before = begin();
    hosts.await(copy(4, before));
    add(SHARD, "second", 1);
    RestoreOptions replacing = RestoreOptions.DEFAULTS.replacing();
    String service = before.info().source().serviceText();
    String refusal =
        "shard 7 may have been divided since this backup, which lacks the copied, recovered or restored shards [8]";

    hosts.assertRefused(
        hosts.on(1).restore(SHARD, before, Set.of(), replacing), Reason.INVALID, refusal);
    // A recovery removes the mark of a copy.
    hosts.crash(4);
    hosts.await(hosts.on(1).setCatalogVoters(Set.of(1L)));
    hosts.crash(3);
    hosts.run(5_000);
    hosts.await(hosts.on(2).recover(hosts.await(hosts.on(2).planRecovery(COPY, 0))));
    hosts.startAll();
    hosts.assertRefused(
        hosts.on(1).restore(SHARD, before, Set.of(), replacing),
        Reason.INVALID,
        "--service " + service);
    assertThat(add(SHARD, "third", 1).value()).isEqualTo(7);

    hosts.await(hosts.on(1).restore(SHARD, before, Set.of(), replacing.ofService(service)));
    assertThat(hosts.propose(1, new Leases.Add(1))).isEqualTo(6);
  }

  @Test
  void aCopyIsRestoredBesideItsSourceAndTheSourceOnceTheCopyIsDeleted() throws IOException {
    Backup before = begin();
    hosts.await(copy(4, before));
    RestoreOptions replacing = RestoreOptions.DEFAULTS.replacing();

    hosts.await(hosts.on(2).restore(COPY, backUp(4, COPY), Set.of(), replacing));
    assertThat(add(COPY, "second", 1).value()).isEqualTo(6);
    hosts.await(hosts.on(1).delete(COPY));
    hosts.await(hosts.on(1).restore(SHARD, before, Set.of(), replacing));
    assertThat(hosts.propose(1, new Leases.Add(2))).isEqualTo(7);
  }

  @Test
  void aRepeatCopiesNothing() throws IOException {
    Backup backup = begin();
    hosts.await(copy(4, backup));
    add(COPY, "second", 1);

    assertThat(hosts.await(hosts.on(3).needsCopy(COPY, TARGETS))).isFalse();
    assertThat(hosts.await(copy(2, backup))).isFalse();
    hosts.assertRefused(
        hosts.on(2).createFrom(COPY, Set.of(1L, 2L), backup, SHARD),
        Reason.INVALID,
        "copied nothing: shard 8 exists on hosts [2, 3, 4]");
    assertTotal(6);
  }

  @Test
  void unsuitableIdsHostsAndSourcesAreRefusedBeforeAnyWrite() throws IOException {
    Backup backup = begin();
    hosts.await(hosts.on(1).create(9, TARGETS));
    hosts.await(hosts.on(1).create(10, TARGETS));
    hosts.await(hosts.on(1).delete(10));
    var shards = hosts.on(4);

    hosts.assertRefused(shards.createFrom(9, TARGETS, backup, SHARD), Reason.INVALID, "is no copy");
    hosts.assertRefused(shards.needsCopy(9, TARGETS), Reason.INVALID, "is no copy");
    hosts.assertRefused(shards.createFrom(10, TARGETS, backup, SHARD), Reason.DELETED, "deleted");
    hosts.assertRefused(shards.createFrom(0, TARGETS, backup, SHARD), Reason.INVALID, "must be 1");
    hosts.assertRefused(shards.createFrom(COPY, TARGETS, backup, 9), Reason.INVALID, "not hold");
    hosts.assertRefused(
        shards.createFrom(COPY, TARGETS, backup, Shards.CATALOG_GROUP),
        Reason.INVALID,
        "name another shard");
    hosts.assertRefused(shards.needsCopy(COPY, Set.of()), Reason.INVALID, "at least one");
    hosts.assertRefused(shards.needsCopy(COPY, Set.of(4L, 5L)), Reason.UNKNOWN_HOST, "no host 5");
    hosts.assertRefused(copy(1, backup), Reason.NOT_HERE, "one of its hosts [2, 3, 4]");
    hosts.crash(3);
    hosts.run(5_000);
    hosts.assertRefused(copy(4, backup), Reason.NO_QUORUM, "hosts [3] are unreachable");
    hosts.startAll();
    hosts.await(shards.delete(9));
    hosts.await(shards.drain(4));
    hosts.assertRefused(copy(2, backup), Reason.INVALID, "host 4 is drained");

    hosts.assertRefused(shards.info(COPY), Reason.UNKNOWN_SHARD, "no shard 8");
    assertThat(hosts.running.values()).noneMatch(host -> host.storedGroups().contains(COPY));
  }

  @Test
  void aBackupOfAnotherServiceOrANewerVersionIsRefused() throws IOException {
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.versions.put(id, 2));
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.disks.put(id, TestCluster.disk(id, 77 + id)));
    Backup foreign = begin();
    hosts.await(hosts.on(1).raiseVersion(2));
    Backup newer = backUp(1, SHARD);
    hosts = new Hosts().begin();

    hosts.assertRefused(copy(4, foreign), Reason.INVALID, "the backup is of service");
    hosts.assertRefused(copy(4, newer), Reason.INVALID, "application version 2");
    hosts.assertRefused(hosts.on(4).info(COPY), Reason.UNKNOWN_SHARD, "no shard 8");
  }

  /** To the catalog, this shard looks much like an interrupted copy. */
  @ParameterizedTest
  @CsvSource({"false", "true"})
  void aShardWhoseRestoreWasInterruptedIsNotReplaced(boolean wasCopy) throws IOException {
    Backup backup = begin();
    Set<Long> one = Set.of(4L);
    var shards = hosts.on(4);
    hosts.runUntil(
        (wasCopy ? shards.createFrom(COPY, one, backup, SHARD) : shards.create(COPY, one))::isDone);
    hosts.run(2_000);
    Backup own = backUp(4, COPY);
    hosts.replaceDisk(4);
    hosts.assertRefused(
        hosts.on(4).createFrom(COPY, one, backup, SHARD),
        wasCopy ? Reason.LOST : Reason.INVALID,
        "shard 8");

    var _ = hosts.on(4).restore(COPY, own, Set.of());
    hosts.runUntil(this::isAnnounced);
    hosts.restart(4);
    hosts.run(5_000);

    assertThat(phase()).isEqualTo(Phase.LOST);
    hosts.assertRefused(
        hosts.on(4).createFrom(COPY, one, backup, SHARD), Reason.INVALID, "is no copy");
  }

  private boolean isAnnounced() {
    return hosts.on(1).cluster.catalog().inventory(COPY).configuration().isAnnounced();
  }

  @Test
  void anInterruptedCopyIsLostAndSaysHowToFinishIt() throws IOException {
    Backup backup = begin();
    var _ = copy(4, backup);
    hosts.runUntil(this::isAnnounced);
    hosts.restart(4);
    hosts.run(5_000);
    assertThat(hosts.await(hosts.on(1).info(COPY)).problem()).contains("repeat 'create --from'");
    assertThat(hosts.await(hosts.on(2).needsCopy(COPY, TARGETS))).isTrue();

    assertThat(hosts.await(copy(2, backup))).isTrue();
    assertTotal(5);
  }

  private void connectAll() {
    for (long from : hosts.running.keySet()) {
      hosts.running.keySet().stream()
          .filter(to -> to != from)
          .forEach(to -> hosts.connect(from, to));
    }
  }

  @ParameterizedTest
  @CsvSource({"1", "3"})
  void aHealthyCopyNeedsNoOperatorAtAnyStep(int replicas) throws IOException {
    Backup backup = begin();
    connectAll();
    Set<ProblemKind> seen = EnumSet.noneOf(ProblemKind.class);
    var call = hosts.on(4).createFrom(COPY, replicas == 1 ? Set.of(4L) : TARGETS, backup, SHARD);
    try (CapturedLog log = new CapturedLog()) {
      hosts.runUntil(
          () -> {
            hosts.problems().forEach(problem -> seen.add(problem.kind()));
            return call.isDone();
          });
      assertThat(log.text()).doesNotContain("WARN");
    }

    assertThat(seen)
        .contains(ProblemKind.COPYING)
        .allMatch(kind -> kind.severity() == ProblemKind.Severity.NOTICE);
    hosts.run(2_000);
    assertThat(hosts.problems()).isEmpty();
  }

  private void interruptCopy(long host, Backup backup) {
    long earlier = hosts.on(1).cluster.catalog().inventory(COPY).configuration().id().index();
    var _ = copy(host, backup);
    hosts.runUntil(
        () -> hosts.on(1).cluster.catalog().inventory(COPY).configuration().id().index() > earlier);
    hosts.restart(host);
    hosts.run(5_000);
    connectAll();
  }

  @Test
  void aCopyThatDoesNotAdvanceIsANoticeAndAfterFiveMinutesAWarning() throws IOException {
    Backup backup = begin();
    interruptCopy(4, backup);
    try (CapturedLog log = new CapturedLog()) {
      hosts.run(20_000);
      assertThat(log.text()).doesNotContain("WARN");
    }
    assertThat(hosts.problems())
        .singleElement()
        .returns(ProblemKind.COPYING, Problem::kind)
        .returns(List.of(), Problem::alternatives)
        .extracting(problem -> problem.next().text())
        .isEqualTo(
            "if no tool is running, repeat 'balsa-admin create 8 --from SOURCE' for hosts 2, 3 and 4");
    assertThat(Diagnosis.toleratedFailures(hosts.reports())).isOne();

    passMinutes(4);
    assertThat(hosts.problems()).map(Problem::kind).containsExactly(ProblemKind.COPYING);
    passMinutes(1);
    assertThat(hosts.problems()).map(Problem::kind).containsExactly(ProblemKind.COPY_STALLED);
    assertThat(ProblemKind.COPY_STALLED.severity()).isEqualTo(ProblemKind.Severity.WARNING);

    interruptCopy(4, backup);
    assertThat(hosts.on(1).unfinishedCopies().get(COPY)).isLessThan(Duration.ofMinutes(1));
    assertThat(hosts.problems()).map(Problem::kind).containsExactly(ProblemKind.COPYING);
    hosts.await(hosts.on(1).delete(COPY));
    assertThat(hosts.on(1).unfinishedCopies()).isEmpty();
  }

  private void passMinutes(long minutes) {
    hosts
        .running
        .keySet()
        .forEach(id -> hosts.monotonicErrors.merge(id, minutes * 60_000, Long::sum));
    // Event loops that have not run for minutes would rightly be reported as blocked.
    hosts.run(200);
  }

  @Test
  void theHostThatStoresACopySeesItAdvance() throws IOException {
    var _ = copy(4, begin());
    hosts.runUntil(() -> hosts.on(4).unfinishedCopies().containsKey(COPY));
    hosts.step();
    hosts.monotonicErrors.put(4L, 1_000L);

    hosts.runUntil(() -> hosts.running.get(4L).find(COPY).isPresent());
    assertThat(hosts.on(4).unfinishedCopies().get(COPY)).isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void aCopyThatHasServedIsLostLikeAnyShard() throws IOException {
    Backup backup = begin();
    hosts.await(hosts.on(4).createFrom(COPY, Set.of(4L), backup, SHARD));
    Backup own = backUp(4, COPY);
    hosts.replaceDisk(4);
    connectAll();
    assertThat(hosts.problems()).map(Problem::kind).containsExactly(ProblemKind.SHARD_LOST);

    var _ = hosts.on(4).restore(COPY, own, Set.of());
    hosts.runUntil(this::isAnnounced);
    assertThat(hosts.problems()).map(Problem::kind).containsExactly(ProblemKind.SHARD_LOST);
    assertThat(hosts.on(1).unfinishedCopies()).isEmpty();
  }

  @Test
  void aHostThatFailsBeforeItVotesLeavesTheOutcomeUnknown() throws IOException {
    Backup backup = begin();
    var call = copy(4, backup);
    hosts.runUntil(this::isAnnounced);
    hosts.crash(3);

    assertThat(hosts.failureOf(call))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("hosts [3] are unreachable");
    hosts.start(3);
    assertThat(hosts.await(copy(4, backup))).isFalse();
    assertThat(TARGETS).allMatch(status(4, COPY).membership()::isVoter);
  }

  @ParameterizedTest
  @CsvSource({"4, 4", "4, 2", "3, 4"})
  void aCopyThatIsKilledAtAnyStepCanBeRepeated(long killed, long repeatedOn) throws IOException {
    boolean wasDone = false;
    for (int steps = 1; !wasDone; steps += 1 + steps / 4) {
      hosts = new Hosts();
      Backup backup = begin();
      var call = copy(4, backup);
      for (int i = 0; i < steps; i++) {
        hosts.step();
      }
      wasDone = call.isDone();
      hosts.restart(killed);
      hosts.run(8_000);

      boolean hasCopied = hosts.await(copy(repeatedOn, backup));
      assertThat(wasDone && hasCopied).isFalse();
      assertTotal(5);
      assertThat(hosts.await(hosts.on(1).unexpectedReplicas())).isEmpty();
    }
  }

  @Test
  void anEarlyAttemptThatCannotStartIsKeptUntilItIsDiscarded() throws IOException {
    Backup backup = begin();
    var unused = copy(4, backup);
    hosts.runUntil(() -> hosts.running.get(4L).find(COPY).isPresent());
    hosts.beforeStart =
        host -> {
          if (host == 4) {
            throw new UncheckedIOException(new IOException("no database"));
          }
        };
    hosts.restart(4);
    hosts.run(5_000);
    // A founding names only the two attempts before it.
    interruptCopy(2, backup);
    interruptCopy(2, backup);
    unused = copy(2, backup);
    hosts.run(20_000);
    assertThat(hosts.await(hosts.on(1).unexpectedReplicas())).hasSize(1);

    hosts.beforeStart = host -> {};
    hosts.await(hosts.on(4).discardReplica(COPY, 4));
    hosts.run(20_000);

    assertThat(hosts.await(copy(2, backup))).isFalse();
    assertTotal(5);
  }

  @Test
  void aRepeatThatRacesTheFirstCallLosesNoWrite() throws IOException {
    boolean wasDone = false;
    for (int steps = 0; !wasDone; steps += 1 + steps / 8) {
      hosts = new Hosts();
      Backup backup = begin();
      var first = copy(4, backup);
      for (int i = 0; i < steps; i++) {
        hosts.step();
      }
      wasDone = first.isDone();
      var second = copy(2, backup);
      var write = hosts.on(4).client(COPY).proposeOnce("second", new Leases.Add(1));
      hosts.runUntil(() -> first.isDone() && second.isDone() && write.isDone());

      hosts.await(copy(4, backup));
      boolean isKept = add(COPY, "second", 1).isDuplicate();
      assertThat(isKept || write.isCompletedExceptionally()).isTrue();
      assertTotal(6);
    }
  }

  /** The backup blocks, so it has a thread, while this one runs the hosts. */
  private Throwable backUpWhile(Runnable change, Set<Long> omitted) {
    CompletableFuture<Boolean> hasCatalog = new CompletableFuture<>();
    CompletableFuture<Boolean> isChanged = new CompletableFuture<>();
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    BackupWriter writer = BackupWriter.to(OutputStream.nullOutputStream()).without(omitted);
    writer.onProgress(
        progress -> {
          hasCatalog.complete(true);
          isChanged.join();
        });
    var shards = hosts.on(2);
    Thread thread =
        new Thread(
            () -> {
              try {
                shards.backup(writer);
                failure.complete(null);
              } catch (IOException | RuntimeException e) {
                failure.complete(e);
              }
            });
    thread.setDaemon(true);
    thread.start();
    runUntilDone(CompletableFuture.anyOf(hasCatalog, failure));
    change.run();
    isChanged.complete(true);
    runUntilDone(failure);
    return failure.join();
  }

  /** Has no limit of steps, because the other thread takes real time. */
  private void runUntilDone(CompletableFuture<?> end) {
    while (!end.isDone()) {
      hosts.step();
    }
  }

  @Test
  @Timeout(300)
  void aBackupFailsOnlyIfACopyAppearsWhileItRuns() throws IOException {
    Backup backup = begin();

    assertThat(backUpWhile(() -> hosts.await(hosts.on(1).create(9, TARGETS)), Set.of())).isNull();
    assertThat(backUpWhile(() -> hosts.await(copy(4, backup)), Set.of()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("shard 8 was copied or restored during the backup");
    assertThat(backUpWhile(() -> {}, Set.of())).isNull();
    assertThat(backUpWhile(() -> {}, Set.of(COPY))).isNull();
  }

  @Test
  void anOvertakenCopyFailsForGoodAndTheOtherFinishes() throws IOException {
    Backup backup = begin();
    var first = copy(4, backup);
    hosts.runUntil(this::isAnnounced);
    var second = copy(4, backup);
    assertThat(hosts.await(second)).isTrue();
    assertThat(RaftException.from(catchThrowable(() -> hosts.await(first))))
        .hasMessageContaining("overtaken")
        .matches(failure -> !failure.isRetryable());
    assertTotal(5);
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void aBackupRightAfterACopyOrRestoreStatesTheLevelOfItsState(boolean isRestore)
      throws IOException {
    Backup backup = begin();
    long shard = isRestore ? SHARD : COPY;
    hosts.await(hosts.on(1).delete(SHARD));
    hosts.run(5_000);
    var _ = isRestore ? hosts.on(2).restore(SHARD, backup, Set.of()) : copy(2, backup);
    hosts.runUntil(
        () ->
            hosts
                .running
                .get(2L)
                .find(shard)
                .filter(node -> RunningNode.of(node).servingTerm() != 0)
                .isPresent());
    try (GroupImage image =
        hosts.await(RunningNode.of(hosts.running.get(2L).find(shard).orElseThrow()).capture())) {
      assertThat(image.part().featureLevel()).isEqualTo(RaftHost.supportedFeatureLevel());
    }
  }

  /** On real threads, a replica can get its state just after its host has found it empty. */
  @Test
  void aSettledReplicaThatWasOverlookedServesAgain() throws Exception {
    hosts.await(copy(4, begin()));
    hosts.run(5_000);
    Field replicas = Shards.class.getDeclaredField("replicas");
    replicas.setAccessible(true);
    assertThat(((LocalReplicas<?, ?>) replicas.get(hosts.on(2))).serving.remove(COPY)).isNotNull();

    assertTotal(5);
  }
}
