// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.TypedControl;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ShardMigrationTest {
  private final Hosts hosts = new Hosts();
  private int attempts;
  private boolean failsTrial;

  /** Its one statement is a number that it adds. It refuses if the total is negative. */
  private class Migrating extends Leases {
    private final String statement;

    Migrating(int supported, String statement) {
      super(supported);
      this.statement = statement;
    }

    @Override
    public List<Migration> migrations() {
      return supportedVersion() == 1 ? List.of() : List.of(Migration.sql(2, statement));
    }

    @Override
    protected void checkMigration(Migration migration) {}

    @Override
    protected String trySqlMigrations(List<Migration> migrations) {
      return failsTrial ? "no such table" : null;
    }

    @Override
    protected void runSqlMigrations(List<Migration> migrations, Migration.Action commit)
        throws Exception {
      attempts++;
      if (total < 0) {
        throw RejectedException.ofConstraint("not_negative", "");
      }
      total += Long.parseLong(migrations.get(0).statements().get(0));
      commit.run();
    }
  }

  private void use(String statement) {
    hosts.machines = version -> new Migrating(version, statement);
  }

  private void deployAll() {
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.deploy(id, 2));
  }

  private void add(long shard, long amount) {
    hosts.await(hosts.on(1).client(shard).propose(new Leases.Add(amount)));
  }

  private long total(long shard) {
    return hosts.await(hosts.on(1).<Long>read(shard, leases -> leases.total));
  }

  private List<Integer> versions() {
    return hosts.await(hosts.on(1).list()).stream().map(ShardInfo::version).toList();
  }

  @Test
  @Tag("slow")
  void aShardRefusesAloneAndTriesAgainOnlyWhenTheCallIsRepeated() {
    use("100");
    hosts.begin();
    hosts.await(hosts.on(1).create(8, FIRST));
    add(SHARD, -1);
    deployAll();
    assertThat(hosts.await(hosts.on(1).create(9, FIRST)).version()).isEqualTo(1);

    assertThat(RaftException.from(hosts.failureOf(hosts.on(4).raiseVersion(2))))
        .hasMessageContainingAll("shards [7] refused", "not_negative")
        .returns(RefusedException.MIGRATION_REFUSED, RaftException::code);
    assertThat(versions()).containsExactly(1, 2, 2);
    assertThat(List.of(total(SHARD), total(8))).containsExactly(-1L, 100L);
    assertThat(hosts.await(hosts.on(2).info(SHARD)).problem()).contains("not_negative");
    assertThat(hosts.await(hosts.on(1).create(10, FIRST)).version()).isEqualTo(2);
    assertThat(total(10)).isEqualTo(100);

    hosts.run(1_000);
    attempts = 0;
    assertThat(hosts.failureOf(hosts.on(1).raiseVersion(2))).hasMessageContaining("shards [7]");
    hosts.run(1_000);
    assertThat(attempts).isEqualTo(3);

    add(SHARD, 6);
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.await(hosts.on(id).catalog().takeSnapshot()));
    deployAll();
    hosts.await(hosts.on(1).move(SHARD, 3, 4));
    assertThat(versions()).containsExactly(1, 2, 2, 2);

    hosts.await(hosts.on(3).raiseVersion(2));
    hosts.assertPlaced(105, List.of(1L, 2L, 4L));
    assertThat(hosts.await(hosts.on(2).info(SHARD)).problem()).isEmpty();
  }

  @Test
  @Tag("slow")
  void aShardWhoseReplicasHaveDifferentTextsRefuses() {
    use("100");
    hosts.begin();
    deployAll();
    use("200");
    hosts.deploy(3, 2);
    assertThat(RaftException.from(hosts.failureOf(hosts.on(4).raiseVersion(2))))
        .hasMessageContainingAll("shards [7] refused", "other migrations")
        .returns(RefusedException.MIGRATIONS_DIFFER, RaftException::code);

    deployAll();
    hosts.await(hosts.on(4).raiseVersion(2));
    assertThat(total(SHARD)).isEqualTo(200);
  }

  @Test
  @Tag("slow")
  void theCatalogRefusesIfOneHostLacksTheMigration() {
    use("100");
    hosts.begin();
    deployAll();
    hosts.machines = Leases::new;
    hosts.deploy(3, 2);
    assertThat(RaftException.from(hosts.failureOf(hosts.on(4).raiseVersion(2))))
        .hasMessageContaining("member 3 has other migrations")
        .returns(RefusedException.MIGRATIONS_DIFFER, RaftException::code);
    assertThat(hosts.on(4).catalog().applicationVersion()).isEqualTo(1);
  }

  @Test
  @Tag("slow")
  void hostsWithDifferentKindsOfShardsCanBeRaised() {
    use("100");
    hosts.begin();
    hosts.await(hosts.on(4).create(8, Set.of(4L)));
    deployAll();
    hosts.machines = Leases::new;
    hosts.deploy(4, 2);
    hosts.await(hosts.on(4).raiseVersion(2));
    assertThat(versions()).containsExactly(2, 2);
    assertThat(total(SHARD)).isEqualTo(100);
  }

  /** A machine on the heap is tried when it loads a snapshot. */
  private void failTrialOnHostThree() {
    add(SHARD, 1);
    hosts.run(1_000);
    hosts.await(hosts.node(3).takeSnapshot());
    deployAll();
    failsTrial = true;
    hosts.deploy(3, 2);
  }

  @Test
  @Tag("slow")
  void aTrialThatFailsOnOneHostRefusesTheCatalogsRaise() {
    use("100");
    hosts.begin();
    failTrialOnHostThree();
    assertThat(RaftException.from(hosts.failureOf(hosts.on(4).raiseVersion(2))))
        .hasMessageContainingAll("member 3", "shard 7: no such table")
        .returns(RefusedException.MIGRATION_REFUSED, RaftException::code);
    assertThat(hosts.on(4).catalog().applicationVersion()).isEqualTo(1);
    assertThat(attempts).isZero();
  }

  @Test
  @Tag("slow")
  void aShardRefusesAloneIfItsTrialFailsAfterTheCatalogsRaise() {
    use("100");
    hosts.begin();
    failTrialOnHostThree();
    RaftNode<?> catalog = hosts.on(4).catalog();
    hosts.await(catalog.propose(TypedControl.find(catalog).orElseThrow().versionEntry(2)));
    assertThat(hosts.failureOf(hosts.on(4).raiseVersion(2)))
        .hasMessageContainingAll("shards [7] refused", "no such table");
    assertThat(attempts).isZero();
  }

  @Test
  @Tag("slow")
  void anAdoptedGroupMigratesBeforeItServes() {
    use("100");
    hosts.begin();
    deployAll();
    hosts.await(hosts.on(4).raiseVersion(2));
    var alone =
        hosts.await(hosts.running.get(1L).groupAsync(99, new Leases(1), Members.of("1=m1")));
    hosts.await(TypedClient.of(Leases.COMMANDS, alone).propose(new Leases.Add(8)));
    hosts.await(alone.stopGroup());
    assertThat(hosts.await(hosts.on(1).adopt(99, Set.of(1L))).version()).isEqualTo(2);
    assertThat(total(99)).isEqualTo(108);
  }

  @Test
  void aShardRefusesIfItsLeaderLacksALaterMigration() {
    use("100");
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.versions.put(id, 2));
    hosts.begin();
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.deploy(id, 3));
    hosts.machines =
        version ->
            new Migrating(version, "100") {
              @Override
              public List<Migration> migrations() {
                return List.of(Migration.sql(2, "100"), Migration.sql(3, "5"));
              }
            };
    hosts.deploy(1, 3);
    hosts.run(5_000);
    assertThat(hosts.await(hosts.on(1).replica(SHARD)).node().status().leader()).isIn(2L, 3L);

    assertThat(RaftException.from(hosts.failureOf(hosts.on(4).raiseVersion(3))))
        .returns(RefusedException.MIGRATIONS_DIFFER, RaftException::code);
    assertThat(versions()).containsExactly(2);
  }

  @Test
  @Tag("slow")
  void aReplicaThatIsLostDuringTheRaiseDelaysItUntilItIsReplaced() {
    use("100");
    hosts.begin();
    deployAll();
    hosts.await(hosts.on(4).catalog().raiseApplicationVersion(2));
    hosts.crash(3);
    var raise = hosts.on(4).raiseVersion(2);
    hosts.run(20_000);
    assertThat(raise).isNotDone();
    assertThat(hosts.await(hosts.on(4).info(SHARD)).problem()).contains("member 3 does not answer");
    add(SHARD, 1);

    hosts.await(hosts.on(1).move(SHARD, 3, 4));
    hosts.await(raise);
    assertThat(total(SHARD)).isEqualTo(101);
  }

  @Test
  void aNewServiceMigratesBeforeItsFirstShardServes() {
    use("100");
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.versions.put(id, 2));
    hosts.begin();
    assertThat(versions()).containsExactly(2);
    assertThat(total(SHARD)).isEqualTo(100);

    hosts.crash(3);
    hosts.run(5_000);
    assertThat(hosts.await(hosts.on(1).create(8, Set.of(1L, 2L, 3L))).version()).isEqualTo(2);
  }
}
