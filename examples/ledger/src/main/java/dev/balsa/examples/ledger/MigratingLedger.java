// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.shard.ShardInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;

/**
 * A {@link Ledger} that also opens the data of release c2f0d16d, which had a catalog of its own.
 * Skip it when you read the example: a new service starts {@code new Ledger(..., id -> new
 * Accounts())}, and deletes this class, {@link Migration} and {@link OldCatalog}.
 */
@NullMarked
final class MigratingLedger extends Ledger {
  private final Migration migration;

  private MigratingLedger(
      RaftHostBuilder builder,
      Set<Long> founders,
      String httpAddress,
      Duration interestEvery,
      Migration migration)
      throws IOException {
    super(
        builder,
        founders,
        httpAddress,
        interestEvery,
        id -> {
          var _ = migration.release(id);
          return new Accounts();
        });
    this.migration = migration;
  }

  static Ledger start(
      RaftHostBuilder builder, Set<Long> founders, String httpAddress, Duration interestEvery)
      throws IOException {
    Migration migration = new Migration(founders);
    Ledger ledger = new MigratingLedger(builder, founders, httpAddress, interestEvery, migration);
    try {
      migration.start(ledger);
      return ledger;
    } catch (IOException | RuntimeException e) {
      ledger.close();
      throw e;
    }
  }

  @Override
  void create(long id) {
    migration.awaitImport();
    if (Calls.find(shards, id).isEmpty()) {
      migration.requireNotDeleted(id);
      migration.requireUpgraded();
    }
    super.create(id);
  }

  @Override
  void delete(long id) {
    // Once the old catalog has deleted the shard, the import finishes the work.
    boolean isOld = migration.delete(id);
    try {
      super.delete(id);
    } catch (HttpError unknown) {
      if (!isOld && !migration.hasTombstone(id)) {
        throw unknown;
      }
    } catch (CompletionException e) {
      if (!isOld) {
        throw e;
      }
    }
  }

  @Override
  ShardInfo move(long id, long from, long to) {
    placement(id); // an unknown id is reported first
    migration.requireUpgraded();
    return super.move(id, from, to);
  }

  @Override
  void addMember(long id, String address) {
    migration.awaitImport(); // the new member will know only the new catalog
    migration.requireUpgraded();
    super.addMember(id, address);
  }

  /** Without the tombstones that the import is creating. */
  @Override
  List<Long> liveShards() {
    migration.awaitImport();
    return super.liveShards().stream().filter(id -> id <= MAX_ID).toList();
  }

  @Override
  ShardInfo placement(long id) {
    try {
      return super.placement(id);
    } catch (HttpError e) {
      if (e.status != 404) {
        throw e;
      }
      migration.awaitImport();
      migration.requireNotDeleted(id);
      return super.placement(id);
    }
  }

  @Override
  Shard shard(long id, boolean mayBeStale) {
    return migration.serves(id, mayBeStale) ? runningShard(id) : super.shard(id, mayBeStale);
  }

  @Override
  public void close() {
    migration.close();
    super.close();
  }
}
