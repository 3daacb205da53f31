// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.ledger.Accounts.Summary;
import dev.balsa.examples.ledger.Command.AccrueInterest;
import dev.balsa.examples.ledger.Command.Deposit;
import dev.balsa.examples.ledger.OldCatalog.Change;
import dev.balsa.examples.ledger.OldCatalog.Status;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.spi.MachineContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

/** The state machines and the error mapping, without a cluster. */
class AccountsTest {
  @TempDir Path directory;

  private record Context(long clusterId, long group, MemberId member, Path directory)
      implements MachineContext {}

  private Context cluster(long id) {
    return new Context(id, 1, new MemberId(1, 1), directory);
  }

  @Test
  void reopensAtTheCommittedIndexWithoutPendingChanges() throws Exception {
    class Committable extends Accounts {
      void commitAt(long index) throws RocksDBException {
        commit(index);
      }
    }
    try (Committable accounts = new Committable()) {
      assertThat(accounts.open(cluster(1))).isZero();
      accounts.apply(new Deposit("alice", 25_000), 1);
      accounts.apply(new AccrueInterest(1), 2);
      accounts.commitAt(2);
      accounts.apply(new Deposit("alice", 1), 3);
    }
    try (Accounts accounts = new Accounts()) {
      assertThat(accounts.open(cluster(1))).isEqualTo(2);
      assertThat(accounts.summary()).isEqualTo(new Summary(25_000, 2, 1, 1));
    }
  }

  @Test
  void aNegativeAmountMovesNoMoney() throws Exception {
    try (Accounts accounts = new Accounts()) {
      accounts.open(cluster(1));
      accounts.apply(new Deposit("alice", 10), 1);

      assertThat(accounts.apply(new Command.Transfer("eve", "alice", -10), 2).declined())
          .contains("at least 1 cent", "-10");
      assertThat(accounts.apply(new Deposit("alice", -1), 3).declined()).isNotEmpty();
      assertThat(accounts.balance("alice")).isEqualTo(10);
      assertThat(accounts.balance("eve")).isZero();
    }
  }

  @Test
  void aClosedDatabaseIsNotUsed(@TempDir Path corrupt) throws Exception {
    Files.writeString(corrupt.resolve("CURRENT"), "corrupt");
    Accounts accounts = new Accounts();
    try (accounts) {
      accounts.open(cluster(1));
      assertThatThrownBy(() -> accounts.install(corrupt, 5)).isInstanceOf(IOException.class);
      assertThatThrownBy(accounts::flush).hasMessageContaining("not open");
    }

    assertThatThrownBy(() -> accounts.balance("alice")).hasMessageContaining("not open");
  }

  @Test
  void refusesTheDatabaseOfAnotherCluster() throws Exception {
    try (Accounts accounts = new Accounts()) {
      accounts.open(cluster(1));
    }
    try (Accounts accounts = new Accounts()) {
      assertThatThrownBy(() -> accounts.open(cluster(2)))
          .hasMessageContaining("belongs to cluster 1");
    }
  }

  @Test
  void theOldCatalogLimitsLiveShards() {
    OldCatalog catalog = new OldCatalog((shard, status) -> {});
    for (int shard = 1; shard <= OldCatalog.MAX_LIVE; shard++) {
      assertThat(catalog.apply(new Change(shard, true), shard)).isEqualTo(Status.LIVE);
    }

    assertThat(catalog.apply(new Change(500, true), 101)).isEqualTo(Status.ABSENT);
    catalog.apply(new Change(1, false), 102);
    assertThat(catalog.apply(new Change(500, true), 103)).isEqualTo(Status.LIVE);
  }

  @Test
  void anUnknownOutcomeIsNotReportedAsARefusal() {
    HttpError error = HttpError.of(new OutcomeUnknownException("no reply"));

    assertThat(error.status).isEqualTo(504);
    assertThat(error).hasMessageContaining("may have been applied");
  }
}
