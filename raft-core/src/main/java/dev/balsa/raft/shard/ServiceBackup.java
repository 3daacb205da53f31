// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.ShardConstants.CATALOG_GROUP;

import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.Shards.PartSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes a backup of the catalog and all shards.
 *
 * <p><b>Threads.</b> Any; {@link #write} blocks.
 */
@NullMarked
record ServiceBackup(Cluster cluster, ReplicaLookup<?, ?> lookup) {
  /** See {@link Shards#backup(BackupWriter, PartSource)}. */
  BackupInfo write(BackupWriter writer, @Nullable PartSource others) throws IOException {
    try (writer) {
      // Read first: a shard that is known here is in the catalog's part too, or deleted.
      Set<Long> known = new TreeSet<>(read(this::beyondFirstGeneration));
      add(writer, CATALOG_GROUP, null);
      known.addAll(writer.missingShards());
      for (long shard : writer.missingShards()) {
        add(writer, shard, others);
      }
      requireNoNewCopy(known);
      return writer.finish();
    }
  }

  /**
   * Since the catalog was captured, a shard may have dropped keys that only a new copy has. A copy
   * that was recovered meanwhile is recognized only by its generation, so that counts.
   */
  private void requireNoNewCopy(Set<Long> known) throws IOException {
    for (long shard : read(this::beyondFirstGeneration)) {
      if (!known.contains(shard)) {
        throw new IOException(
            "shard %s was copied or restored during the backup, which may lack its keys; repeat the backup"
                .formatted(shard));
      }
    }
  }

  private List<Long> beyondFirstGeneration() {
    Catalog catalog = cluster.catalog();
    return catalog.shards.keySet().stream()
        .filter(id -> catalog.known(id).phase() != ShardInfo.Phase.DELETED)
        .filter(
            id ->
                Founding.generationOf(catalog.inventory(id).configuration().founding().index()) > 0)
        .toList();
  }

  private List<Long> read(Supplier<List<Long>> query) throws IOException {
    try {
      return cluster.node().read(query).get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the backup was interrupted");
    } catch (ExecutionException e) {
      throw RaftException.from(e);
    }
  }

  private static boolean isUnavailable(RaftException failure) {
    return failure instanceof ShardException e
        && (e.reason() == Reason.LOST || e.reason() == Reason.HALTED);
  }

  private static String omissionHint(long shard) {
    return ". To back up the other shards, use BackupWriter.without(Set.of(" + shard + "L))";
  }

  private void add(BackupWriter writer, long group, @Nullable PartSource others)
      throws IOException {
    GroupImage image;
    try {
      image = GroupImage.await(capture(group));
    } catch (RaftException e) {
      if (others == null) {
        throw e instanceof ShardException refusal && isUnavailable(e)
            ? new ShardException(refusal.reason(), e.getMessage() + omissionHint(group))
            : e;
      }
      try (InputStream part = others.open(group)) {
        writer.add(part);
      } catch (IOException failure) {
        throw isUnavailable(e)
            ? new IOException(failure.getMessage() + omissionHint(group), failure)
            : failure;
      }
      return;
    }
    try (image) {
      writer.add(image);
    }
  }

  /** See {@link Shards#capture}. */
  CompletableFuture<GroupImage> capture(long group) {
    return group == CATALOG_GROUP
        ? CatalogBackup.capture(cluster)
        : lookup
            .findForBackup(group)
            .thenCompose(replica -> RunningNode.of(replica.node()).capture())
            .thenApply(image -> CatalogBackup.withService(cluster, image));
  }
}
