// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.model.GatedFeature.CHOSEN_GROUP_SIZES;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RestoreLayout;
import dev.balsa.raft.node.impl.RunningNode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The catalog's part of a backup, and the placement that a new cluster derives from it.
 *
 * <p>A restored cluster places its shards before it knows the zones, and all its founders vote in
 * the catalog. So it may need a rebalance or a resize before it survives the loss of a zone.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class CatalogBackup {

  private CatalogBackup() {}

  /** The state and the list of shards come from one read, so they agree. */
  static CompletableFuture<GroupImage> capture(Cluster cluster) {
    RaftNode<?> node = cluster.node();
    return node.read(() -> image(cluster))
        .thenCompose(image -> requireNotOdd(node).thenApply(done -> image));
  }

  /** The node's own capture refuses an odd state, unless it was chosen, restored or recovered. */
  private static CompletableFuture<?> requireNotOdd(RaftNode<?> node) {
    return node.oddMembers().contains(node.self().id())
        ? RunningNode.of(node).capture().thenAccept(CatalogBackup::discard)
        : CompletableFuture.completedFuture(null);
  }

  private static void discard(GroupImage image) {
    try {
      image.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static BackupPart.Source sourceOf(Cluster cluster, long origin) {
    Membership catalog = cluster.members();
    return new BackupPart.Source(catalog.originId(), origin, catalog.keepsOrigin());
  }

  /** A shard's image, whose part also names the service. */
  static GroupImage withService(Cluster cluster, GroupImage shard) {
    BackupPart part = shard.part().withSource(sourceOf(cluster, shard.part().source().origin()));
    return new GroupImage() {
      @Override
      public BackupPart part() {
        return part;
      }

      @Override
      public void copyTo(FileSink sink) throws IOException {
        shard.copyTo(sink);
      }

      @Override
      public void close() throws IOException {
        shard.close();
      }
    };
  }

  private static GroupImage image(Cluster cluster) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      cluster.catalog().snapshot().writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Status status = cluster.node().status();
    BackupPart part =
        new BackupPart(
            ShardConstants.CATALOG_GROUP,
            cluster.host().clusterId(),
            status.hardState().commit(),
            Instant.ofEpochMilli(RunningNode.of(cluster.node()).clock().epochMillis()),
            status.membership().featureLevel(),
            cluster.node().applicationVersion(),
            status.membership().leaseReads(),
            false,
            1,
            out.size(),
            Optional.of(withData(cluster.catalog())),
            List.of(),
            sourceOf(cluster, status.membership().originId()),
            0,
            "");
    return new GroupImage() {
      @Override
      public BackupPart part() {
        return part;
      }

      @Override
      public void copyTo(FileSink sink) throws IOException {
        sink.accept(BackupPart.SNAPSHOT, out.size(), new ByteArrayInputStream(out.toByteArray()));
      }

      @Override
      public void close() {}
    };
  }

  /** A shard that is still being created has acknowledged nothing, unless it is adopted. */
  private static List<Long> withData(Catalog catalog) {
    return catalog.shards.keySet().stream()
        .filter(id -> catalog.known(id).phase() != ShardInfo.Phase.DELETED)
        .filter(
            id ->
                catalog.known(id).phase() != ShardInfo.Phase.CREATING
                    || catalog.known(id).isAdopted())
        .toList();
  }

  /**
   * Every founder votes in the catalog, and each shard is on the hosts that {@link #place} picks.
   */
  static Map<Long, RestoreLayout.Group> layout(Backup backup, Members founders) throws IOException {
    Catalog old = read(backup);
    Map<Long, List<Long>> placement = place(old, founders.addresses().keySet());
    Map<Long, Placement> rows = new TreeMap<>();
    Map<Long, RestoreLayout.Group> groups = new TreeMap<>();
    Set<Long> restored = new TreeSet<>(withData(old));
    Set<Long> omitted = Set.copyOf(backup.info().omitted());
    Map<Long, Inventory> lost = new TreeMap<>();
    old.shards.forEach(
        (id, shard) -> {
          List<Long> hosts = placement.getOrDefault(id, List.of());
          boolean hasData = restored.contains(id);
          rows.put(
              id,
              new Placement(
                  shard.operation(),
                  hasData ? ShardInfo.Phase.READY : shard.phase(),
                  hosts,
                  Placement.Move.NONE,
                  Map.of(),
                  false,
                  hasData ? new TreeSet<>(hosts) : Set.of(),
                  shard.version(),
                  ""));
          if (omitted.contains(id)) {
            // Its hosts wait for a leader that does not exist, and never found it empty.
            lost.put(
                id,
                new Inventory(
                    old.inventory(id).configuration(), new TreeSet<>(hosts), Map.of(), List.of()));
          } else if (hasData) {
            groups.put(id, new RestoreLayout.Group(Cluster.sharedMembers(hosts), Optional.empty()));
          }
        });
    boolean storesSizes =
        CHOSEN_GROUP_SIZES.isOn(backup.part(ShardConstants.CATALOG_GROUP).featureLevel());
    ChosenSizes sizes = storesSizes ? ChosenSizes.beforeRestore(old) : ChosenSizes.NONE;
    // What it knew of hosts and their replicas concerns the old cluster.
    old.restoreState(
        new Catalog.Image(
            new Catalog.State(rows, Set.of(), Set.of()),
            new Catalog.Extension(lost, false),
            RaiseRefusals.NONE,
            sizes));
    groups.put(
        ShardConstants.CATALOG_GROUP,
        new RestoreLayout.Group(founders, Optional.of(old.snapshot())));
    return groups;
  }

  private static Catalog read(Backup backup) throws IOException {
    if (!backup.info().isSharded()) {
      throw new BackupException(
          BackupException.Reason.UNSUITABLE,
          backup + " holds no catalog; restore it with the builder's own restore, or as one shard");
    }
    BackupPart part = backup.part(ShardConstants.CATALOG_GROUP);
    if (part.featureLevel() > RaftHost.supportedFeatureLevel()) {
      throw new BackupException(
          BackupException.Reason.TOO_NEW,
          "the backup's catalog is at feature level %s, and this release supports level %s; use the newer release"
              .formatted(part.featureLevel(), RaftHost.supportedFeatureLevel()));
    }
    Catalog catalog = new Catalog(Integer.MAX_VALUE);
    catalog.restore(backup.catalog());
    List<Long> others =
        Stream.concat(
                backup.info().parts().stream().skip(1).map(BackupPart::group),
                part.omitted().stream())
            .sorted()
            .toList();
    if (!others.equals(withData(catalog))) {
      throw new BackupException(
          BackupException.Reason.UNSUITABLE,
          backup
              + " holds other groups than its catalog's shards; use the output of Shards.backup");
    }
    return catalog;
  }

  /**
   * Keeps each replica whose host id still exists, and puts the others on the hosts with the
   * fewest.
   */
  private static Map<Long, List<Long>> place(Catalog old, Set<Long> hosts) {
    Map<Long, Integer> load = new TreeMap<>();
    Map<Long, List<Long>> wanted = new TreeMap<>();
    old.shards.forEach(
        (id, shard) -> {
          if (shard.phase() != ShardInfo.Phase.DELETED) {
            wanted.put(id, old.destination(id));
            old.destination(id).forEach(host -> load.merge(host, 1, Integer::sum));
          }
        });
    wanted.replaceAll(
        (id, before) -> {
          Set<Long> after = new TreeSet<>(before);
          after.retainAll(hosts);
          List<Long> added =
              hosts.stream()
                  .filter(host -> !after.contains(host))
                  .sorted(Comparator.comparing(host -> load.getOrDefault(host, 0)))
                  .limit(before.size() - after.size())
                  .toList();
          added.forEach(host -> load.merge(host, 1, Integer::sum));
          after.addAll(added);
          return List.copyOf(after);
        });
    return wanted;
  }
}
