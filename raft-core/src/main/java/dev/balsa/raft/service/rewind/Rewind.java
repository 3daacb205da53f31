// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.rewind;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.context.EstablishedGroups;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Applies a log's entries over a backup, and writes the result as a new backup.
 *
 * <p><b>Threads.</b> The caller's.
 */
@NullMarked
public final class Rewind {
  static final String REMEDY = "use the code that ran the commands, or rewind to before that index";

  private final CommittedLog log;
  private final StateMachine<?> machine;

  public Rewind(CommittedLog log, StateMachine<?> machine) {
    this.log = log;
    this.machine = machine;
  }

  public BackupInfo run(List<Path> backups, long before, Path output, Instant now)
      throws IOException {
    ScratchMachine.requireUsable(machine, log);
    try (Backup backup = new BaseBackup(log).choose(backups, before, before);
        ScratchMachine scratch = new ScratchMachine(machine, log, output)) {
      long last = before - 1;
      scratch.load(backup);
      scratch.replay(last, REMEDY);
      String lastEntries = log.fingerprint.describe(last, log.termOf(last), log.firstIndex);
      return write(scratch, backup, last, lastEntries, output, now);
    }
  }

  /** Writes the machine's state. The output gets its name only when it is complete. */
  BackupInfo write(
      ScratchMachine scratch, Backup base, long index, String lastEntries, Path output, Instant now)
      throws IOException {
    log.progress.accept("writing " + output);
    Map<String, Path> files = scratch.save();
    try (BackupWriter writer = BackupWriter.to(output)) {
      writer.add(new Image(describe(base.part(log.group), index, lastEntries, files, now), files));
      return writer.finish();
    }
  }

  private BackupPart describe(
      BackupPart base, long index, String lastEntries, Map<String, Path> files, Instant now)
      throws IOException {
    long bytes = 0;
    for (Path file : files.values()) {
      bytes += Files.size(file);
    }
    Optional<Membership> changed =
        log.lastConfiguration(base.index(), index).filter(EstablishedGroups::isEstablished);
    BackupPart.Source source = base.source();
    boolean isPermanent = changed.map(Membership::keepsOrigin).orElse(source.isPermanent());
    return new BackupPart(
        base.group(),
        base.clusterId(),
        index,
        now,
        // A restored shard's first configurations have a lower level than its state.
        Math.max(base.featureLevel(), changed.map(Membership::featureLevel).orElse(0)),
        TypedControl.find(machine).orElseThrow().version(),
        changed.map(Membership::leaseReads).orElse(base.leaseReads()),
        machine instanceof DurableStateMachine<?>,
        files.size(),
        bytes,
        Optional.empty(),
        List.of(),
        new BackupPart.Source(source.service(), source.origin(), isPermanent),
        base.foundingId(),
        lastEntries);
  }

  private record Image(BackupPart part, Map<String, Path> files) implements GroupImage {
    @Override
    public void copyTo(FileSink sink) throws IOException {
      for (Map.Entry<String, Path> file : files.entrySet()) {
        try (InputStream in = Files.newInputStream(file.getValue())) {
          sink.accept(file.getKey(), Files.size(file.getValue()), in);
        }
      }
    }

    @Override
    public void close() {}
  }
}
