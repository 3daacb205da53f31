// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Withdrawals;
import dev.balsa.raft.node.durable.MachineDirectory;
import dev.balsa.raft.node.durable.RestoredFiles;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.node.storage.StoredConfigurations;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a stopped replica of a running host by a backup's state, under a new founding in which
 * this host is the only member. One write to the log makes the change, as when a snapshot is
 * installed, so a crash leaves either the old log or the new one.
 *
 * <p><b>Threads.</b> Any; one step at a time.
 *
 * @param source the group whose part of the backup is used; another one for a copy
 */
@NullMarked
record GroupRestore(
    HostContext context,
    LogWorker log,
    Operation<@Nullable Void> operation,
    Backup backup,
    long source,
    Founding founding) {
  /** Puts the new founding's entries after those of replicas that are not known here. */
  private static final long TERM_GAP = 1L << 20;

  void begin() {
    log.changes().between(operation.guard(this::lookUp));
  }

  /** On the log worker. */
  private void lookUp() throws IOException {
    long id = operation.group;
    BackupPart part = backup.part(source);
    ClusterRestore.requireSupported(part);
    RestoredFiles.requirePlace(context.machineRoot, part);
    MachineDirectory.requireNotForeign(context, id);
    if (context.state.stopping) {
      throw Operation.stopped();
    }
    if (context.directory.hasFinding()) {
      throw new IllegalStateException(
          "restoring a group needs a host whose directory is not out of date; use another host");
    }
    RecoveredLog old = context.storage.recover(id);
    if (old == null) {
      GroupChange creation =
          context.storage.isDeleted(id)
              ? GroupChange.readmit(id)
              : GroupChange.bootstrap(id, SnapshotMetadata.bootstrap(Membership.NONE));
      log.changes().submit(creation, this::begin, operation::fail);
      return;
    }
    requireSuperseded(old, part);
    Member self =
        Member.of(selfId(), Members.sharedAddress(selfId()))
            .bound(context.identity.member().incarnation());
    long term =
        Math.max(old.hardState().term() + TERM_GAP, ClusterRestore.firstTerm(founding.index()));
    EntryId at = new EntryId(term, founding.index());
    Membership alone =
        Membership.bootstrap(List.of(self))
            .withFeatureLevel(Math.max(part.featureLevel(), context.lowestFeatureLevel))
            .withLeaseReads(part.leaseReads())
            // A copy is another group, whose backups must not pass for the source's.
            .withOrigin(source == id && part.source().isPermanent() ? part.source().origin() : 0)
            .withFounding(founding);
    SnapshotMetadata first = new SnapshotMetadata(at, alone.at(at));
    operation.on(context.snapshotsOf(id), () -> copy(old, first));
  }

  private long selfId() {
    return context.identity.member().id();
  }

  /** Any other log may be that of a live group, and the last copy of its writes. */
  private void requireSuperseded(RecoveredLog old, BackupPart part) throws BackupException {
    List<Membership> known = StoredConfigurations.of(old);
    Founding stored = known.get(known.size() - 1).founding();
    if (old.lastIndex() > 0 && !founding.supersedes(stored)) {
      throw new BackupException(
          BackupException.Reason.TARGET_NOT_EMPTY,
          "this host stores group %s with founding %s, which %s does not supersede; use another host, or discard that replica"
              .formatted(operation.group, stored, founding));
    } else if (founding.index() <= Math.max(old.lastIndex(), part.index())) {
      throw new IllegalArgumentException(
          "the founding " + founding + " must begin above the backup and the log; use successor");
    }
  }

  /** On the snapshot worker. */
  private void copy(RecoveredLog old, SnapshotMetadata first) throws IOException {
    long id = operation.group;
    context.storage.snapshots().removeAbove(id, old.snapshot().index());
    RestoredFiles files =
        new RestoredFiles(context.storage, context.machineRoot, id, backup.part(source), first);
    backup.read(
        part ->
            (name, size, data) -> {
              InputStream watched = new Watched(data, context);
              if (part.group() == source) {
                files.accept(name, size, watched);
              } else {
                watched.transferTo(OutputStream.nullOutputStream());
              }
            });
    files.commit();
    ReplacedLog.setAside(context.storage, id, old);
    if (old.snapshot().index() > 0) {
      ReplacedSnapshot.setAside(context, id, old.snapshot());
    }
    log.changes().between(operation.guard(() -> reset(first)));
  }

  /** On the log worker. */
  private void reset(SnapshotMetadata first) throws IOException {
    long id = operation.group;
    HardState state = new HardState(first.id().term(), 0, first.index());
    List<GroupWrite> write =
        List.of(new GroupWrite(id, new Persist(first, List.of(), state, null, true)));
    if (context.state.stopping) {
      throw Operation.stopped();
    }
    boolean hasSpace;
    try {
      hasSpace = context.storage.allocate(write);
      if (hasSpace) {
        context.storage.write(write);
      }
    } catch (IOException e) {
      context.state.fail("the log could not be written", e);
      throw new OutcomeUnknownException("the host failed while it restored group " + id + ": " + e);
    }
    if (!hasSpace) {
      throw new RefusedException(new Refusal(Refusal.Reason.STORAGE_FULL, 0));
    }
    operation.on(
        context.fetches,
        () -> {
          // What was held against the old replica concerns the old founding.
          context.directory.setSuperseded(id, false);
          Withdrawals withdrawals = context.directory.withdrawals();
          if (withdrawals.isListed(id) || withdrawals.contradiction(id) != null) {
            withdrawals.resume(id, new Withdrawals.Permit(state.term(), EntryId.ZERO));
          }
          operation.succeed(null);
        });
  }

  /** Keeps a large backup from delaying a shutdown. */
  private static final class Watched extends FilterInputStream {
    private final HostContext context;

    Watched(InputStream in, HostContext context) {
      super(in);
      this.context = context;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (context.state.closing) {
        throw Operation.stopped();
      }
      return in.read(bytes, offset, length);
    }
  }
}
