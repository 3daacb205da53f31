// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.release.Builds.Build;
import dev.balsa.raft.shard.ManualShards;
import dev.balsa.raft.shard.Shards;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Kept releases on hosts with shards. Shard 7 begins on all three hosts. */
class KeptShardsTest extends Shops {
  private final Map<Long, Shards<String, Long, TypedMachine<String, Long>>> hosts = new TreeMap<>();
  private ManualShards cluster;

  @BeforeEach
  void begin() {
    cluster = new ManualShards(directory);
    deploy(first);
    cluster.await(hosts.get(1L).create(7, Set.of(1L, 2L, 3L)));
    write(7, "a");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void start(long id, Build build) {
    if (hosts.containsKey(id)) {
      cluster.stop(id);
    }
    var machines = factoryOf(build);
    hosts.put(
        id,
        cluster.start(
            id,
            (host, founders) ->
                Shards.on(host, Codec.STRING, machines).founders(founders).start()));
  }

  /** As in a real service, its class is in the build, where the builder finds the kept release. */
  @SuppressWarnings("unchecked") // see SOURCE
  private LongFunction<TypedMachine<String, Long>> factoryOf(Build build) {
    Supplier<?> shops = () -> machine(build);
    try {
      return (LongFunction<TypedMachine<String, Long>>)
          builds.type(build, "Shop").getMethod("factory", Supplier.class).invoke(null, shops);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private void deploy(Build build) {
    for (long id = 1; id <= 3; id++) {
      start(id, build);
    }
    cluster.run(Duration.ofSeconds(5));
  }

  private void raise(int version) {
    cluster.await(hosts.get(1L).raiseVersion(version));
  }

  private long write(long shard, String name) {
    return cluster.await(hosts.get(1L).client(shard).proposeOnce(name, name)).value();
  }

  private List<String> rows(long host, long shard) {
    return cluster.await(hosts.get(host).<List<String>>read(shard, Shops::rows));
  }

  private List<HostReport> reports() {
    cluster.run(Duration.ofSeconds(10));
    return hosts.values().stream().map(HostReport::of).toList();
  }

  private List<Problem> problems() {
    return Diagnosis.of(reports(), List.of()).problems();
  }

  private void assertWrongBuildOnHost3() {
    assertThat(problems())
        .filteredOn(problem -> problem.kind() == ProblemKind.REPLICA_FAILED)
        .singleElement()
        .satisfies(
            problem -> {
              assertThat(problem.hosts()).containsExactly(3L);
              assertThat(problem.detail()).contains("wrong build", hash(first), hash(shop(11)));
              assertThat(problem.next().action()).isEqualTo(Step.Action.DEPLOY_BUILD);
              assertThat(problem.alternatives()).isEmpty();
            });
  }

  @Test
  void oldAndNewShardsFollowTheCatalogsVersion() {
    deploy(second);
    cluster.await(hosts.get(1L).create(8, Set.of(1L, 2L, 3L)));
    assertThat(List.of(write(7, "b"), write(8, "b"))).containsOnly(1L);
    assertThat(Diagnosis.notices(reports())).singleElement().asString().contains("raise-version 2");
    raise(2);
    deploy(third);
    cluster.await(hosts.get(1L).create(9, Set.of(1L, 2L)));
    assertThat(List.of(write(7, "c"), write(8, "c"), write(9, "c"))).containsOnly(2L);
    raise(3);
    cluster.await(hosts.get(1L).move(9, 2, 3));
    write(9, "d");
    assertThat(rows(3, 9)).containsExactly("c:2", "d:3");
    assertThat(Diagnosis.notices(reports())).isEmpty();
  }

  /** The catalog would stay at version 1, whose schema this code does not expect. */
  @Test
  void aFirstReleaseWithAMigrationMustStateItsVersion() {
    start(3, withColumn(first, 2));
    cluster.run(Duration.ofSeconds(5));
    assertThat(hosts.get(3L).localProblems().get(7L)).contains("make them equal");
  }

  @Test
  void statusNamesAHostWithTheWrongBuild() {
    cluster.await(hosts.get(1L).create(8, Set.of(1L, 2L, 3L))); // it never gets a command
    cluster.run(Duration.ofSeconds(2));
    start(3, shop(11));
    assertWrongBuildOnHost3();
    assertThat(hosts.get(3L).localProblems()).containsOnlyKeys(7L, 8L);
    write(7, "b");

    start(3, first);
    assertThat(problems()).isEmpty();
    assertThat(rows(3, 7)).containsExactly("a:1", "b:1");
  }

  @Test
  void aShardDoesNotMoveOntoAHostWithTheWrongBuild() {
    cluster.await(hosts.get(1L).resize(7, Set.of(1L, 2L)));
    cluster.run(Duration.ofSeconds(5));
    start(3, shop(11));
    cluster.run(Duration.ofSeconds(5));
    var _ = hosts.get(1L).move(7, 2, 3);
    assertWrongBuildOnHost3();

    start(3, first);
    cluster.run(Duration.ofSeconds(20));
    assertThat(rows(3, 7)).containsExactly("a:1");
  }

  @Test
  void aShardIsNotRaisedWhileItsHostsHaveDifferentBuilds() {
    Build next = shop(2).plus(builds.kept(1, first));
    deploy(next);
    start(3, next.plus(shop(12)));
    assertThatThrownBy(() -> raise(2)).hasMessageContaining("has another build");
    assertThat(write(7, "b")).isEqualTo(1);
    start(3, next);
    raise(2);
    assertThat(write(7, "c")).isEqualTo(2);
  }

  @Test
  void aShardIsRestoredFromBeforeAHotfixAndTwoRaises() throws IOException {
    Backup backup = cluster.save(cluster.await(hosts.get(1L).capture(7)));
    String hotfix = hash(shop(11));
    cluster.options = options -> options.acceptRelease(hotfix);
    deploy(shop(11));
    cluster.options = options -> {};
    Build afterHotfix = withColumn(shop(2), 2).plus(builds.kept(1, shop(11)));
    deploy(afterHotfix);
    raise(2);
    deploy(third);
    raise(3);
    write(7, "lost");

    cluster.await(hosts.get(1L).restore(7, backup, Set.of(), RestoreOptions.DEFAULTS.replacing()));
    assertThat(problems()).isEmpty();
    write(7, "b");
    deploy(third);
    assertThat(rows(3, 7)).containsExactly("a:1", "b:3");
    start(3, third.plus(shop(12)));
    assertThat(problems()).extracting(Problem::kind).contains(ProblemKind.REPLICA_FAILED);
  }
}
