// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import dev.balsa.examples.kv.machine.Backup;
import dev.balsa.examples.kv.machine.MachineSnapshot;
import dev.balsa.examples.kv.server.InitialCluster;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.settings.Volume;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.wal.LogBackup;
import dev.balsa.raft.wal.Wal;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;

/**
 * Makes a data directory of a backup: that of a member of a new cluster, whose log begins with the
 * saved state as a snapshot. Whoever joins later gets it from there, like any other.
 *
 * <p>All first members have to be made of the same backup. Its checksum is part of the cluster id.
 */
final class Restoration {
  /**
   * What the snapshot stands for: the first entry, which no log has. At index 0 there is nothing,
   * and a member that begins with nothing would be taken for one that is up to date.
   */
  static final EntryId BEGINNING = new EntryId(1, 1);

  private final Path file;
  private final InitialCluster cluster;
  private final Path directory;
  private final RevisionBump bump;
  private final boolean checksEtcdHash;

  /** Writes the saved state and returns its revision. */
  private interface Source {
    long writeTo(OutputStream out) throws IOException;
  }

  Restoration(
      Path file,
      InitialCluster cluster,
      Path directory,
      RevisionBump bump,
      boolean checksEtcdHash) {
    this.checksEtcdHash = checksEtcdHash;
    this.bump = bump;
    this.file = file;
    this.cluster = cluster;
    this.directory = directory.toAbsolutePath().normalize();
  }

  /**
   * Does it, or changes nothing.
   *
   * @return the revision at which the store is
   * @throws IOException saying what is in the way, or wrong with the backup
   */
  long run() throws IOException {
    for (Path entry : Volume.contents(directory)) {
      if (!entry.endsWith(Volume.RESTORING)) {
        throw new IOException(
            directory
                + " exists already and holds "
                + entry.getFileName()
                + "; give an empty or new directory (--data-dir)");
      }
    }
    Source source;
    try {
      source = open();
    } catch (IOException e) {
      throw cannotRestore(e);
    }
    CRC32 sum = checksum();
    long fileChecksum = sum.getValue();
    // The cluster id covers all that decides the restored state.
    sum.update(ByteBuffer.allocate(Long.BYTES).putLong(bump.amount()).array());
    long clusterId = cluster.restoredClusterId((int) sum.getValue());
    RestoreHistory history = new RestoreHistory(file);
    RestoreHistory.Restore restore =
        new RestoreHistory.Restore(
            fileChecksum,
            bump.amount(),
            Long.toHexString(clusterId),
            Long.toHexString(cluster.memberId()),
            directory);
    if (!bump.isExplicit()) {
      history.requireNewRevisions(restore);
    }
    long revision = install(source, clusterId);
    if (bump.isWanted()) {
      history.add(restore);
    }
    return revision;
  }

  private long install(Source source, long clusterId) throws IOException {
    // Under another name until it is whole: a member started on a part of it would found an empty
    // cluster.
    boolean exists = Files.exists(directory);
    Path unfinished =
        exists
            ? directory.resolve(Volume.RESTORING)
            : directory.resolveSibling(directory.getFileName() + ".restoring");
    delete(unfinished);
    long revision;
    try {
      revision = make(unfinished, source, clusterId);
    } catch (IOException | RuntimeException | Error e) {
      delete(unfinished);
      throw e;
    }
    if (exists) {
      for (Path entry : Volume.contents(unfinished)) {
        DataFiles.rename(entry, directory.resolve(entry.getFileName()));
      }
      DataFiles.syncDirectory(directory);
      Files.delete(unfinished);
    } else {
      DataFiles.rename(unfinished, directory);
    }
    DataFiles.syncDirectory(unfinished.getParent());
    return revision;
  }

  /** Of the file. Not CRC-32C: an exported log embeds that sum. */
  private CRC32 checksum() throws IOException {
    CRC32 sum = new CRC32();
    try (InputStream in = new CheckedInputStream(Files.newInputStream(file), sum)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
    return sum;
  }

  private long make(Path unfinished, Source source, long clusterId) throws IOException {
    SnapshotMetadata snapshot = new SnapshotMetadata(BEGINNING, cluster.members().membership());
    try (Wal wal = Wal.openOrFormat(unfinished, clusterId, cluster.memberId())) {
      long revision;
      try (SnapshotStore.Sink state = wal.snapshots().create(KvMember.GROUP, snapshot)) {
        try {
          revision = source.writeTo(state);
        } catch (IOException e) {
          throw cannotRestore(e);
        }
        state.commit();
      }
      wal.bootstrap(KvMember.GROUP, snapshot);
      return revision;
    }
  }

  private Source open() throws IOException {
    MachineSnapshot saved;
    if (LogBackup.isBackup(file)) {
      saved = ExportedLog.load(file);
    } else if (!Backup.isBackup(file)) {
      try (EtcdSnapshot etcd = EtcdSnapshot.open(file, checksEtcdHash, SnapshotCommand::warn)) {
        saved = etcd.load(Runtime.getRuntime().maxMemory());
      }
      System.out.println(EtcdSnapshot.summary(saved));
    } else if (bump.isWanted()) {
      // Verified first: a corrupt length must not be allocated.
      long revision = bump.bumped(copyBackup(OutputStream.nullOutputStream()));
      return out -> {
        Backup.copyCompactedAt(revision, file, out);
        return revision;
      };
    } else {
      return this::copyBackup;
    }
    return out -> bump.write(saved, out);
  }

  private long copyBackup(OutputStream out) throws IOException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      return Backup.read(in, out);
    }
  }

  private IOException cannotRestore(IOException cause) {
    String reason = cause instanceof EOFException ? "it ends too early" : cause.getMessage();
    return new IOException("cannot restore " + file + ": " + reason, cause);
  }

  private static void delete(Path tree) throws IOException {
    if (!Files.exists(tree)) {
      return;
    }
    try (Stream<Path> paths = Files.walk(tree)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
