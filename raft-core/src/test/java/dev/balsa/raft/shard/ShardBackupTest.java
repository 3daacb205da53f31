// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All shards are restored into a new cluster, or one into the running cluster. */
@Tag("slow")
class ShardBackupTest {
  @TempDir Path root;
  private Hosts hosts = new Hosts();
  private String token = "restore-1";
  private RestoreOptions options = RestoreOptions.DEFAULTS;

  private record Directory(Hosts hosts, long id, long incarnation) implements LogDirectory {
    @Override
    public boolean isFormatted() {
      return hosts.disks.containsKey(id);
    }

    @Override
    public void format(long clusterId, long memberId) {
      hosts.disks.put(
          id, new MemoryLogEngine(new LogIdentity(clusterId, new MemberId(id, incarnation), 1)));
    }

    @Override
    public LogEngine open() {
      return hosts.disks.compute(id, (any, disk) -> disk.reopen());
    }
  }

  private Backup backUp(Long... omitted) throws IOException {
    Path file = Files.createTempFile(root, "backup", ".tar");
    try (BackupWriter writer = BackupWriter.to(file).without(Set.of(omitted))) {
      add(writer, 1, Shards.CATALOG_GROUP);
      for (long shard : writer.missingShards()) {
        add(writer, hosts.await(hosts.on(1).info(shard)).replicas().get(0), shard);
      }
      writer.finish();
    }
    return Backup.open(file);
  }

  private void add(BackupWriter writer, long host, long group) throws IOException {
    try (GroupImage image = hosts.await(hosts.on(host).capture(group))) {
      writer.add(image);
    }
  }

  /** Continues with a new cluster, whose hosts have other addresses. */
  private void restore(Backup backup, long... ids) throws IOException {
    hosts = new Hosts();
    hosts.founders =
        Members.of(LongStream.of(ids).mapToObj(id -> id + "=new" + id).toArray(String[]::new));
    for (long id : ids) {
      hosts.addresses.put(id, "new" + id);
      hosts.versions.put(id, backup.part(Shards.CATALOG_GROUP).applicationVersion());
      Directory directory = new Directory(hosts, id, 500 + id);
      var host =
          RaftHost.builder()
              .foundWithoutOrder(true)
              .self(id)
              .storage(directory)
              .bootstrap(hosts.founders, token);
      assertThat(Shards.restore(host, backup, options)).isEqualTo(RestoreResult.RESTORED);
      assertThat(Shards.restore(host, backup, options)).isEqualTo(RestoreResult.UNCHANGED);
      directory.open();
    }
    hosts.startAll();
  }

  private long add(long host, long shard, long amount) {
    return hosts.await(hosts.on(host).client(shard).propose(new Leases.Add(amount))).value();
  }

  private long addOnce(long host, String key) {
    return hosts.await(hosts.on(host).client(SHARD).proposeOnce(key, new Leases.Add(1))).value();
  }

  @Test
  void theAdviceToRestoreTheClusterEndsTheLossOfAllDisks() throws IOException {
    hosts.begin();
    add(1, SHARD, 5);
    Backup backup = backUp();
    add(1, SHARD, 100);
    List.of(1L, 2L, 3L).forEach(hosts::crash);
    hosts.crash(4);
    hosts.disks.put(4L, TestCluster.disk(4, 999));
    hosts.start(4);
    hosts.run(10_000);
    assertThat(hosts.problems())
        .flatMap(Problem::alternatives)
        .singleElement()
        .returns(Step.Action.RESTORE_CLUSTER, Step::action)
        .returns("all writes since the backup are lost", Step::loss);

    restore(backup, 1, 2, 3, 4);
    assertThat(hosts.problems()).isEmpty();
    hosts.assertPlaced(5, List.of(1L, 2L, 3L));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 4, 5})
  @Tag("slow")
  void aNewClusterHasKeysSessionsTimeVersionAndPlacement(int count) throws IOException {
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.versions.put(id, 2));
    hosts.begin();
    hosts.await(hosts.on(1).raiseVersion(2));
    hosts.await(hosts.on(1).create(8, Set.of(4L)));
    hosts.await(hosts.on(1).create(9, Set.of(1L)));
    hosts.await(hosts.on(1).delete(9));
    add(4, 8, 20);
    long granted = hosts.propose(2, new Leases.Grant(60_000));
    assertThat(addOnce(2, "kept")).isOne();
    long session = hosts.await(hosts.on(2).client(SHARD).openSession()).id();
    Backup backup = backUp();
    var older =
        RaftNode.<Applied<Long>>builder()
            .foundWithoutOrder(true)
            .group(SHARD)
            .stateMachine(new Leases(1));
    assertThatThrownBy(() -> older.restore(backup)).hasMessageContaining("application version 2");
    assertThat(addOnce(2, "later")).isEqualTo(2);
    long laterSession = hosts.await(hosts.on(2).client(SHARD).openSession()).id();

    restore(backup, LongStream.rangeClosed(1, count).toArray());
    assertThat(RunningHost.of(hosts.running.get(1L)).clusterId()).isNotEqualTo(TestCluster.CLUSTER);
    assertThat(addOnce(1, "kept")).isOne();
    hosts.assertPlaced(1, LongStream.rangeClosed(1, Math.min(count, 3)).boxed().toList());
    assertThat(hosts.await(hosts.on(1).client(SHARD).openSession()).id())
        .isGreaterThan(Math.max(session, laterSession));
    assertThat(hosts.propose(1, new Leases.Negate())).isEqualTo(-1);
    assertThat(hosts.await(hosts.on(1).<List<Instant>>read(SHARD, state -> state.fired))).isEmpty();
    hosts.run(70_000);
    assertThat(hosts.await(hosts.on(1).<List<Instant>>read(SHARD, state -> state.fired)))
        .singleElement()
        .matches(time -> time.toEpochMilli() >= granted + 60_000);

    List<Long> replicas = hosts.await(hosts.on(1).info(8)).replicas();
    assertThat(replicas).containsExactly(count >= 4 ? 4L : 1L);
    assertThat(add(replicas.get(0), 8, 0)).isEqualTo(20);
    assertThat(hosts.await(hosts.on(1).info(9)).phase()).isEqualTo(ShardInfo.Phase.DELETED);
    hosts.await(hosts.on(1).create(10, Set.of(1L)));
    assertThat(hosts.await(hosts.on(1).unexpectedReplicas())).isEmpty();
  }

  @Test
  void aRestoredClusterWithOtherIdsRestartsResizesAndIsRestoredAgain() throws IOException {
    add(hosts.begin().leader(), SHARD, 5);
    restore(backUp(), 1, 11, 12, 13);
    hosts.assertPlaced(5, List.of(1L, 11L, 12L));
    List.copyOf(hosts.running.keySet()).forEach(hosts::restart);
    hosts.run(5_000);
    hosts.await(hosts.on(1).move(SHARD, 1, 13));
    add(13, SHARD, 1);
    hosts.assertPlaced(6, List.of(11L, 12L, 13L));

    long fencingToken = hosts.node(hosts.leader()).readyTerm();
    restore(backUp(), 1, 2, 3);
    hosts.assertPlaced(6, List.of(1L, 2L, 3L));
    assertThat(hosts.node(hosts.leader()).readyTerm()).isGreaterThan(fencingToken);
  }

  /** Shard 8 is on host 3 alone. It has 20 in the backup, and 21 when that host is lost. */
  private Backup restoreAndLoseHost() throws IOException {
    hosts.begin().await(hosts.on(1).create(8, Set.of(3L)));
    add(3, 8, 20);
    Backup backup = backUp();
    restore(backup, 1, 2, 3);
    add(3, 8, 1);
    add(1, SHARD, 5);
    hosts.crash(3);
    hosts.disks.remove(3L);
    return backup;
  }

  @Test
  void aShardThatWasCreatedSmallIsNotTooSmallAfterTheRestore() throws IOException {
    hosts.begin();
    hosts.await(hosts.on(1).create(8, Set.of(1L)));
    hosts.run(1_000);
    restore(backUp(), 1, 2, 3);
    add(1, 8, 1);
    assertThat(hosts.tooSmall()).isEmpty();
  }

  private void startWithSameRestore(Backup backup) throws IOException {
    Directory directory = new Directory(hosts, 3, 603);
    Shards.restore(
        RaftHost.builder()
            .foundWithoutOrder(true)
            .self(3)
            .storage(directory)
            .transport(hosts.network.transport("new3"))
            .options(options -> options.repair(true))
            .bootstrap(hosts.founders, "restore-1"),
        backup);
    directory.open();
    hosts.start(3);
    hosts.run(10_000);
  }

  @Test
  void aHostThatIsEmptiedAfterTheRestoreIsRepairedAndNotRestoredAgain() throws IOException {
    Backup backup = restoreAndLoseHost();
    startWithSameRestore(backup);
    hosts.assertPlaced(5, List.of(1L, 2L, 3L));
    assertThat(hosts.await(hosts.on(1).info(8)).phase()).isEqualTo(ShardInfo.Phase.LOST);

    hosts.await(hosts.on(3).restore(8, backup, Set.of()));
    hosts.crash(3);
    startWithSameRestore(backup);
    assertThat(add(3, 8, 2)).isEqualTo(22);
  }

  @Test
  void aHostThatIsRestoredAgainWhileTheOthersAreDownServesNoStaleShard() throws IOException {
    Backup backup = restoreAndLoseHost();
    hosts.crash(1);
    hosts.crash(2);
    startWithSameRestore(backup);
    assertThat(hosts.running.get(3L).find(8)).isEmpty();

    hosts.startAll();
    assertThat(hosts.running.get(3L).find(8)).isEmpty();
    assertThat(add(1, SHARD, 1)).isEqualTo(6);
  }

  @Test
  void aBackupOfAClusterThatCanRollBackKeepsItsLevel() throws IOException {
    hosts.featureLevel = 8;
    add(hosts.begin().leader(), SHARD, 5);
    restore(backUp(), 1, 2, 3);
    hosts.assertPlaced(5, List.of(1L, 2L, 3L));
    assertThat(hosts.node(1).status().membership().featureLevel()).isEqualTo(8);
  }

  private void nameCatalogReplicaAsOdd(long host) {
    var catalog = hosts.on(host).catalog();
    Findings findings = new Findings(catalog.status().appliedIndex(), 0, List.of(host), List.of());
    var checks = TypedControl.find(new Catalog(1)).orElseThrow().checks();
    hosts.await(catalog.propose(checks.findingsEntry(findings)));
    hosts.run(5_000);
  }

  @Test
  void oddCatalogReplicaIsBackedUpOnlyIfChosenOrRestored() throws IOException {
    // Otherwise the member would check its state, and clear the finding that is made up here.
    hosts.options = hosts.options.andThen(options -> options.refuseWhenOdd(false));
    hosts.begin();
    nameCatalogReplicaAsOdd(1);
    assertThat(hosts.failureOf(hosts.on(1).capture(Shards.CATALOG_GROUP)))
        .hasMessageContaining("back up another");

    hosts.on(1).catalog().chooseState();
    restore(backUp(), 1, 2, 3);

    // The restored state has the findings, but they concern the old cluster's member.
    assertThat(backUp().info().isSharded()).isTrue();
  }

  @Test
  void aFollowerThatIsCutOffTakesNoBackupAndOpenImagesAreLimited() throws IOException {
    long leader = hosts.begin().leader();
    long follower = leader % 3 + 1;
    try (GroupImage first = hosts.await(hosts.on(follower).capture(SHARD));
        GroupImage second = hosts.await(hosts.on(follower).capture(SHARD))) {
      assertThat(second.part().index()).isGreaterThanOrEqualTo(first.part().index());
      assertThat(hosts.failureOf(hosts.on(follower).capture(SHARD)))
          .hasMessageContaining("2 backups of this replica are open");
    }
    hosts.await(hosts.on(follower).capture(SHARD)).close();

    var node = hosts.node(follower);
    hosts.crash(leader);
    hosts.crash(follower % 3 + 1);
    assertThat(hosts.failureOf(RunningNode.of(node).capture())).isNotNull();
  }

  /** Shard 8 on hosts 3 and 4 has a total of 20 in the backup, and of 25 afterwards. */
  private Backup backUpAndWrite() throws IOException {
    hosts.begin().await(hosts.on(1).create(8, Set.of(3L, 4L)));
    add(3, 8, 20);
    Backup backup = backUp();
    add(3, 8, 5);
    hosts.run(1_000);
    return backup;
  }

  private void loseBothDisks() {
    hosts.crash(4);
    hosts.replaceDisk(3);
    hosts.replaceDisk(4);
    assertThat(hosts.await(hosts.on(1).info(8)).phase()).isEqualTo(ShardInfo.Phase.LOST);
  }

  private void assertRestoredOnBoth() {
    hosts.run(10_000);
    assertThat(hosts.await(hosts.on(1).info(8)))
        .returns(ShardInfo.Phase.READY, ShardInfo::phase)
        .returns(List.of(3L, 4L), ShardInfo::replicas);
    assertThat(add(3, 8, 1)).isEqualTo(21);
    assertThat(add(4, 8, 1)).isEqualTo(22);
    assertThat(hosts.await(hosts.on(4).replica(8)).node().status().membership().voters().size())
        .isEqualTo(2);
  }

  @Test
  void aLostShardIsRestoredWhileTheOthersKeepTheirWrites() throws IOException {
    Backup backup = backUpAndWrite();
    add(1, SHARD, 3);
    hosts.assertRefused(
        hosts.on(3).restore(8, backup, Set.of(3L, 4L)), ShardException.Reason.INVALID, "not lost");
    loseBothDisks();
    hosts.assertRefused(
        hosts.on(1).restore(8, backup, Set.of()), ShardException.Reason.NOT_HERE, "[3, 4]");

    hosts.await(hosts.on(3).restore(8, backup, Set.of()));
    assertRestoredOnBoth();
    hosts.assertPlaced(3, List.of(1L, 2L, 3L));
    hosts.assertRefused(
        hosts.on(4).restore(8, backup, Set.of()), ShardException.Reason.INVALID, "not lost");
  }

  @Test
  void hostsThatWereGivenUpCannotJoinTheRestoredShard() throws IOException {
    Backup backup = backUpAndWrite();
    hosts.crash(3);
    hosts.crash(4);
    hosts.run(4_000);
    // The transport in memory notices a crash only when it sends.
    long host = hosts.on(1).catalog().status().leader();
    hosts.assertRefused(
        hosts.on(host).restore(8, backup, Set.of(3L)),
        ShardException.Reason.INVALID,
        "confirm that they are stopped");
    hosts.await(hosts.on(host).restore(8, backup, Set.of(3L, 4L)));

    hosts.startAll();
    assertThat(add(host, 8, 1)).isEqualTo(21);
    assertThat(hosts.failureOf(hosts.on(3).replica(8))).hasMessageContaining("[" + host + "]");
    assertThat(hosts.await(hosts.on(1).unexpectedReplicas()))
        .map(UnexpectedReplica::host)
        .containsExactly(3L, 4L);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  @Tag("slow")
  void aShardRestoreThatIsKilledAtAnyStepCanBeRepeated(long repeatedOn) throws IOException {
    boolean wasDone = false;
    for (int steps = 1; !wasDone; steps += 1 + steps / 8) {
      hosts = new Hosts();
      Backup backup = backUpAndWrite();
      loseBothDisks();
      var killed = hosts.on(3).restore(8, backup, Set.of());
      for (int i = 0; i < steps; i++) {
        hosts.step();
      }
      wasDone = killed.isDone();
      hosts.restart(3);
      hosts.run(8_000);
      if (hosts.await(hosts.on(1).info(8)).phase() == ShardInfo.Phase.LOST) {
        assertThat(wasDone).isFalse();
        hosts.await(hosts.on(repeatedOn).restore(8, backup, Set.of()));
      }
      assertRestoredOnBoth();
    }
  }

  @Test
  void aShardedBackupIsNotRestoredAsPlainGroups() throws IOException {
    hosts.begin();
    Backup backup = backUp();
    assertThatThrownBy(() -> RaftHost.builder().foundWithoutOrder(true).restore(backup))
        .hasMessageContaining("use Shards.restore");
  }

  private static final RestoreOptions REPLACING = RestoreOptions.DEFAULTS.replacing();

  @Test
  void deletedShardIsRestoredOnItsHosts() throws IOException {
    Backup backup = backUpAndWrite();
    hosts.await(hosts.on(1).delete(8));
    add(1, SHARD, 3);
    hosts.await(hosts.on(3).restore(8, backup, Set.of()));
    assertRestoredOnBoth();
    hosts.assertPlaced(3, List.of(1L, 2L, 3L));
    assertThat(hosts.await(hosts.on(1).unexpectedReplicas())).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void liveOrHaltedShardIsReplacedAfterItsReplicasHaveStopped(boolean isHalted) throws IOException {
    Backup backup = backUpAndWrite();
    var own = hosts.await(hosts.on(3).replica(8));
    var other = hosts.await(hosts.on(4).replica(8));
    if (isHalted) {
      own.machine().isBroken = true;
      other.machine().isBroken = true;
      var _ = TypedClient.of(Leases.COMMANDS, own.node()).propose(new Leases.Add(1));
      hosts.runUntil(() -> own.node().haltedEntry().isPresent());
      hosts.machines =
          version ->
              new Leases(version) {
                @Override
                protected Long apply(Command command, long index) {
                  isBroken = command.equals(new Add(1)) && total == 25;
                  return super.apply(command, index);
                }
              };
    }
    var restored = hosts.on(3).restore(8, backup, Set.of(), REPLACING);
    hosts.runUntil(() -> hosts.running.get(3L).find(8).isEmpty());
    assertThat(hosts.running.get(4L).find(8)).isEmpty();
    hosts.await(restored);
    assertRestoredOnBoth();
    if (isHalted) {
      // It can take no snapshot, so the write since the backup is only in its log.
      HexFormat hex = HexFormat.of();
      assertThat(hosts.disks.get(3L).snapshots().keptIntact())
          .map(hex::formatHex)
          .anyMatch(log -> log.contains(hex.formatHex(Leases.COMMANDS.encode(new Leases.Add(5)))));
    } else {
      assertThat(totalSetAside(3)).isEqualTo(25);
      assertThat(totalSetAside(4)).isEqualTo(25);
    }
  }

  private long totalSetAside(long host) throws IOException {
    List<byte[]> kept = hosts.disks.get(host).snapshots().keptIntact();
    Leases replaced = new Leases(1);
    replaced.restore(new ByteArrayInputStream(kept.get(kept.size() - 1)));
    return replaced.total;
  }

  @Test
  @Tag("slow")
  void replacementWaitsForASilentHostHoweverOftenItIsRepeated() throws IOException {
    Backup backup = backUpAndWrite();
    // A founding names only two that it supersedes, besides the first.
    hosts.await(hosts.on(3).restore(8, backup, Set.of(), REPLACING));
    hosts.run(5_000);
    add(3, 8, 7);
    RaftHost paused = hosts.running.remove(4L);
    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(hosts.failureOf(hosts.on(3).restore(8, backup, Set.of(), REPLACING)))
          .hasMessageContaining("hosts [4] have not stopped");
    }
    hosts.running.put(4L, paused);
    hosts.run(3_000);
    hosts.await(hosts.on(3).restore(8, backup, Set.of(), REPLACING));
    assertRestoredOnBoth();
    assertThat(totalSetAside(3)).isEqualTo(27);
  }

  @Test
  void writeThatTheRestoringHostLacksIsSetAsideByTheOldLeader() throws IOException {
    long leader = hosts.begin().leader();
    long lagging = leader % 3 + 1;
    Backup backup = backUp();
    Founding old = hosts.node(leader).status().membership().founding();
    hosts.network.intercept(
        (message, deliver) -> {
          if (!message.route().founding().equals(old) || message.to() != lagging) {
            deliver.run();
          }
        });
    add(leader, SHARD, 5);
    assertThat(hosts.await(hosts.on(lagging).replica(SHARD)).machine().total).isZero();
    hosts.await(hosts.on(lagging).restore(SHARD, backup, Set.of(), REPLACING));
    hosts.assertPlaced(0, List.of(1L, 2L, 3L));
    assertThat(totalSetAside(leader)).isEqualTo(5);
  }

  @Test
  @Tag("slow")
  void replacementSurvivesAMoveAndARestartOfAnotherReplica() throws IOException {
    for (int steps = 1; steps < 200; steps += 1 + steps / 2) {
      hosts = new Hosts();
      Backup backup = backUpAndWrite();
      var _ = hosts.on(1).move(8, 4, 2);
      for (int i = 0; i < steps; i++) {
        hosts.step();
      }
      var restored = hosts.on(3).restore(8, backup, Set.of(), REPLACING);
      for (int i = 0; i < steps % 16; i++) {
        hosts.step();
      }
      hosts.restart(4);
      if (hosts.failureOf(restored) != null) {
        hosts.run(5_000);
        hosts.await(hosts.on(3).restore(8, backup, Set.of(), REPLACING));
      }
      hosts.run(10_000);
      List<Long> replicas = hosts.await(hosts.on(1).info(8)).replicas();
      assertThat(replicas).hasSizeGreaterThan(1);
      for (long host : replicas) {
        assertThat(add(host, 8, 0)).as("host %s after %s steps", host, steps).isEqualTo(20);
      }
      assertThat(totalSetAside(3)).isEqualTo(25);
    }
  }

  @Test
  void belowLevel4AnOwnBackupNeedsItsServiceIdAfterARestoreAndANewerOneIsRefused()
      throws IOException {
    Backup newer = backUpAndWrite();
    hosts = new Hosts();
    hosts.featureLevel = 3;
    Backup backup = backUpAndWrite();
    restore(backup, 1, 2, 3, 4, 5);
    assertThat(backUp().info().source().service()).isNotEqualTo(backup.info().source().service());
    hosts.crash(3);
    hosts.crash(4);
    hosts.run(6_000);
    long host = hosts.on(1).catalog().status().leader();
    // Hosts that are rolled back could not read it.
    RestoreOptions named = options.ofService(newer.info().source().serviceText());
    hosts.assertRefused(
        hosts.on(host).restore(8, newer, Set.of(3L, 4L), named),
        ShardException.Reason.INVALID,
        "this cluster has level 8");
    hosts.assertRefused(
        hosts.on(host).restore(8, backup, Set.of(3L, 4L)),
        ShardException.Reason.INVALID,
        "cannot check that the backup");
    RestoreOptions confirmed = options.ofService(backup.info().source().serviceText());
    hosts.await(hosts.on(host).restore(8, backup, Set.of(3L, 4L), confirmed));
    assertThat(add(host, 8, 1)).isEqualTo(21);
  }

  @Test
  void liveShardIsNotReplacedWhileAHostMayRunIt() throws IOException {
    Backup backup = backUpAndWrite();
    hosts.crash(4);
    hosts.run(4_000);
    hosts.assertRefused(
        hosts.on(3).restore(8, backup, Set.of(), REPLACING),
        ShardException.Reason.INVALID,
        "hosts [4] may still run");
    assertThat(hosts.await(hosts.on(3).restore(8, backup, Set.of(4L), REPLACING)).replicas())
        .containsExactly(3L);
    hosts.startAll();
    assertThat(add(3, 8, 1)).isEqualTo(21);
    assertThat(hosts.await(hosts.on(1).unexpectedReplicas()))
        .map(UnexpectedReplica::host)
        .containsExactly(4L);
  }

  @Test
  @Tag("slow")
  void replacementThatIsKilledAtAnyStepCanBeRepeated() throws IOException {
    boolean wasDone = false;
    for (int steps = 1; !wasDone; steps += 1 + steps / 4) {
      hosts = new Hosts();
      Backup backup = backUpAndWrite();
      var killed = hosts.on(3).restore(8, backup, Set.of(), REPLACING);
      for (int i = 0; i < steps; i++) {
        hosts.step();
      }
      wasDone = killed.isDone();
      hosts.restart(3);
      hosts.run(8_000);
      hosts.await(hosts.on(3 + steps % 2).restore(8, backup, Set.of(), REPLACING));
      assertRestoredOnBoth();
    }
  }

  @Test
  void serviceIdSurvivesRestoresUnlessANewOneIsAskedFor() throws IOException {
    Backup first = backUpAndWrite();
    String service = first.info().source().serviceText();
    options = RestoreOptions.DEFAULTS.ofService("abc");
    assertThatThrownBy(() -> restore(first, 1))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining(service);

    options = RestoreOptions.DEFAULTS.ofService(service);
    restore(first, 1, 2, 3, 4);
    assertThat(backUp().info().source()).isEqualTo(first.info().source());
    hosts.await(hosts.on(3).restore(8, first, Set.of(), REPLACING));

    options = RestoreOptions.DEFAULTS.asNewService();
    restore(first, 1, 2, 3, 4);
    assertThat(backUp().info().source().service()).isNotIn(0L, first.info().source().service());
    hosts.assertRefused(
        hosts.on(3).restore(8, first, Set.of(), REPLACING),
        ShardException.Reason.INVALID,
        "is of service " + service);
    hosts.await(hosts.on(3).restore(8, first, Set.of(), REPLACING.ofService(service)));
    assertRestoredOnBoth();
  }

  @Test
  void earlierShardWithTheSameIdIsRefusedUnlessItsServiceIsNamed() throws IOException {
    hosts.begin();
    Backup before = backUp();
    hosts.await(hosts.on(1).create(8, Set.of(3L)));
    add(3, 8, 20);
    Backup after = backUp();
    restore(before, 1, 2, 3);
    hosts.await(hosts.on(1).create(8, Set.of(3L)));
    hosts.run(1_000);
    hosts.assertRefused(
        hosts.on(3).restore(8, after, Set.of(), REPLACING),
        ShardException.Reason.INVALID,
        "another shard");

    String service = after.info().source().serviceText();
    hosts.await(hosts.on(3).restore(8, after, Set.of(), REPLACING.ofService(service)));
    assertThat(add(3, 8, 1)).isEqualTo(21);
  }

  @Test
  void omittedShardIsLostAfterTheRestore() throws IOException {
    Backup whole = backUpAndWrite();
    assertThatThrownBy(() -> backUp(9L)).hasMessageContaining("cannot leave out shards [9]");
    Backup partial = backUp(8L);
    assertThat(partial.info().omitted()).containsExactly(8L);
    restore(partial, 1, 2, 3, 4);
    assertThat(hosts.await(hosts.on(1).info(8)).phase()).isEqualTo(ShardInfo.Phase.LOST);
    hosts.assertRefused(hosts.on(3).replica(8), ShardException.Reason.LOST, "is lost");
    hosts.await(hosts.on(3).restore(8, whole, Set.of()));
    assertRestoredOnBoth();
  }

  @Test
  void fencingTokensRiseWithTheTokensNumberAndTheFloor() throws IOException {
    hosts.begin();
    Backup backup = backUp();
    long term = 0;
    long index = 0;
    for (String next : List.of("restore-9", "restore-10", "restore-11", "unnumbered")) {
      token = next;
      options = next.equals("unnumbered") ? options.above(term, index) : options;
      restore(backup, 1);
      assertThat(hosts.node(1).readyTerm()).isGreaterThan(term);
      assertThat(hosts.node(1).status().snapshotIndex()).isGreaterThan(index);
      // A replacement skips indexes as a recovery does.
      hosts.await(hosts.on(1).restore(SHARD, backup, Set.of(), REPLACING));
      term = hosts.node(1).readyTerm();
      index = hosts.node(1).status().last().index();
    }
  }

  private void failRestores(Backup backup, RestoreOptions how, long... onHosts) {
    for (long host : onHosts) {
      hosts.disks.get(host).snapshots().failCommits(new IOException("No space left on device"));
      assertThat(hosts.failureOf(hosts.on(host).restore(8, backup, Set.of(), how)))
          .hasMessageContaining("stays lost until its restore is repeated");
      hosts.disks.get(host).snapshots().failCommits(null);
      hosts.run(1_000);
    }
  }

  private Backup restoreOnceAndWrite() throws IOException {
    Backup backup = backUpAndWrite();
    hosts.await(hosts.on(3).restore(8, backup, Set.of(), REPLACING));
    hosts.run(5_000);
    add(3, 8, 7);
    return backup;
  }

  @Test
  void replacementThatHasFailedOnEachHostInTurnCanBeRepeated() throws IOException {
    Backup backup = restoreOnceAndWrite();
    failRestores(backup, REPLACING, 3, 4, 3, 4);

    hosts.await(hosts.on(3).restore(8, backup, Set.of()));

    assertRestoredOnBoth();
    assertThat(hosts.await(hosts.on(1).unexpectedReplicas())).isEmpty();
  }

  @Test
  void interruptedReplacementLeavesTheOldLogItsSnapshot() throws IOException {
    Backup backup = backUpAndWrite();
    var _ = hosts.on(3).restore(8, backup, Set.of(), REPLACING);
    hosts.runUntil(() -> hosts.running.get(3L).find(8).isEmpty());
    hosts.disks.get(3L).refuseAllocations(true);
    hosts.runUntil(() -> !hosts.disks.get(3L).snapshots().keptIntact().isEmpty());
    hosts.crash(3);

    MemoryLogEngine disk = hosts.disks.get(3L);
    try (var snapshot = disk.snapshots().open(8, disk.recover(8).snapshot().id())) {
      assertThat(snapshot).isNotNull();
    }
    assertThat(totalSetAside(3)).isEqualTo(25);
    hosts.startAll();
    hosts.await(hosts.on(4).restore(8, backup, Set.of(), REPLACING));
    assertRestoredOnBoth();
  }

  @Test
  void corruptSnapshotDoesNotPreventAReplacement() throws IOException {
    Backup backup = backUpAndWrite();
    var restored = hosts.on(3).restore(8, backup, Set.of(), REPLACING);
    hosts.runUntil(() -> hosts.running.get(3L).find(8).isEmpty());
    hosts.disks.get(3L).snapshots().corruptAll();
    hosts.await(restored);
    assertRestoredOnBoth();
    assertThat(hosts.disks.get(3L).snapshots().keptIntact()).isNotEmpty();
  }

  private Backup remountAfterManyFailedRestores() throws IOException {
    Backup backup = restoreOnceAndWrite();
    MemoryLogEngine volume = hosts.disks.get(3L);
    loseBothDisks();
    failRestores(backup, options, 4, 4, 4);
    hosts.crash(3);
    hosts.disks.put(3L, volume.reopen());
    hosts.startAll();
    return backup;
  }

  @Test
  @Tag("slow")
  void aCopyThatTheLastRestoreDoesNotSupersedeIsNamedAndCanBeDiscarded() throws IOException {
    Backup backup = remountAfterManyFailedRestores();
    hosts.await(hosts.on(4).restore(8, backup, Set.of()));
    hosts.run(10_000);

    assertThat(hosts.problems())
        .map(problem -> problem.next().text())
        .contains("balsa-admin discard 8 --host 3");
    hosts.await(hosts.on(1).discardReplica(8, 3));

    assertRestoredOnBoth();
  }

  @Test
  @Tag("slow")
  void dataThatReturnsAfterManyFailedRestoresIsReplacedOnlyOnRequest() throws IOException {
    Backup backup = remountAfterManyFailedRestores();

    assertThat(hosts.failureOf(hosts.on(3).restore(8, backup, Set.of())))
        .hasMessageContaining("is repeated with --replace");
    hosts.await(hosts.on(3).restore(8, backup, Set.of(), REPLACING));

    assertRestoredOnBoth();
  }
}
