// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.FileSink;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.replay.LogFingerprint;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.apply.SnapshotInput;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.durable.CheckpointFiles;
import dev.balsa.raft.node.durable.DurableMachine;
import dev.balsa.raft.node.durable.Failures;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.sched.HostFuture;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Freezes a group's state for a backup: in a snapshot file, or in a checkpoint of its database.
 *
 * <p><b>Threads.</b> Any. Futures are completed by the apply worker.
 */
@NullMarked
public final class GroupCaptures {
  /** Each can hold as much disk space as the state. */
  private static final int MAX_OPEN = 2;

  /** How often a snapshot may be replaced between being named and being opened. */
  private static final int MAX_ATTEMPTS = 5;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final GroupSnapshots snapshots;
  private final @Nullable HostedMachine control;
  private final List<Capture> open = new ArrayList<>(0);
  private boolean watchesEnd;

  public GroupCaptures(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      GroupSnapshots snapshots,
      @Nullable HostedMachine control) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.snapshots = snapshots;
    this.control = control;
  }

  /**
   * Captures a state at least as new as the one that is applied now.
   *
   * @param takeSnapshot stores such a state, if it is in memory
   */
  public CompletableFuture<GroupImage> capture(Supplier<CompletableFuture<?>> takeSnapshot) {
    Capture capture = new Capture();
    DurableMachine durable = snapshots.durable();
    if (!admit(capture)) {
      String why = MAX_OPEN + " backups of this replica are open; wait for one, or close its image";
      capture.result.completeExceptionally(refusal(Refusal.Reason.OVERLOADED, why));
    } else if (group.health().terminated().isDone()) {
      refuseAllAtEnd();
    } else if (durable != null) {
      CheckpointFiles.make(durable, files -> group.post(() -> capture.use(files)), capture::fail);
    } else {
      var _ =
          takeSnapshot
              .get()
              .whenComplete(
                  (index, failure) -> {
                    if (failure == null) {
                      group.post(() -> capture.openSnapshot(1));
                    } else {
                      capture.fail(failure);
                    }
                  });
    }
    return capture.result;
  }

  /** Ends a future with a capture's outcome. Closes the image if nobody waits for it any more. */
  public static void pass(
      GroupImage image, @Nullable Throwable failure, CompletableFuture<GroupImage> future) {
    if (failure != null) {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
      future.completeExceptionally(cause == null ? failure : cause);
    } else if (!future.complete(image)) {
      Failures.closeQuietly(image.part().group(), image);
    }
  }

  private synchronized boolean admit(Capture capture) {
    if (!watchesEnd) {
      watchesEnd = true;
      // A group that stops drops its tasks without an answer.
      refuseAllAtEnd();
    }
    return open.size() < MAX_OPEN && open.add(capture);
  }

  private synchronized boolean release(Capture capture) {
    return open.remove(capture);
  }

  private void refuseAllAtEnd() {
    var _ = group.health().terminated().whenComplete((none, cause) -> refuseAll(cause));
  }

  private void refuseAll(@Nullable Throwable cause) {
    List<Capture> all;
    synchronized (this) {
      all = List.copyOf(open);
    }
    String detail = cause == null ? "" : cause.toString();
    all.forEach(capture -> capture.end(refusal(Refusal.Reason.STOPPED, detail)));
  }

  /** True before the group's checkpoints are deleted, and before the log is closed. */
  private boolean isStopping() {
    return group.isStopped() || context.state.stopping || group.health().hasFailed();
  }

  private void copy(CheckpointFiles files, FileSink sink) throws IOException {
    try {
      files.copyTo(sink);
    } catch (NoSuchFileException e) {
      requireRunning();
      throw e;
    }
    requireRunning();
  }

  /** The group's next instance uses the same directory names for other checkpoints. */
  private void requireRunning() throws IOException {
    if (isStopping()) {
      throw new IOException(
          "the group stopped during its backup; repeat the backup",
          refusal(Refusal.Reason.STOPPED, ""));
    }
  }

  private static RefusedException refusal(Refusal.Reason reason, String detail) {
    return new RefusedException(new Refusal(reason, 0, detail));
  }

  private static boolean isShard(Membership members) {
    return members.members().stream()
        .anyMatch(each -> Members.addressOf(each).equals(Members.sharedAddress(each.id())));
  }

  private interface Contents {
    void copyTo(FileSink sink) throws IOException;
  }

  private final class Capture {
    final CompletableFuture<GroupImage> result = new HostFuture<>(context.threads::isNeededToStop);

    void fail(Throwable cause) {
      // A stop deletes the files under the capture. The detail still shows a real disk error.
      boolean isDueToStop = cause instanceof IOException && isStopping();
      Throwable reported = isDueToStop ? refusal(Refusal.Reason.STOPPED, cause.toString()) : cause;
      group.applies().add(Task.of(() -> end(reported)));
    }

    void end(Throwable cause) {
      // Before the caller hears of it, and tries again.
      release(this);
      result.completeExceptionally(cause);
    }

    /** On the loop. */
    void use(CheckpointFiles files) {
      Closeable deletion = () -> context.snapshotsOf(group.id()).add(Task.of(files::delete));
      if (core.isRestoring()) {
        // The state is suspect, and is about to be replaced.
        Failures.closeQuietly(group.id(), deletion);
        fail(refusal(Refusal.Reason.RESTORING, ""));
        return;
      }
      long index = Math.max(files.index(), core.status().snapshotIndex());
      Membership members = core.snapshotMetadata(index).membership();
      Supplier<String> lastEntries = lastEntries(files.index(), members);
      Runnable finish =
          () ->
              succeed(
                  describe(files.index(), members, files.count(), files.bytes(), lastEntries.get()),
                  sink -> copy(files, sink),
                  deletion);
      if (isShard(members)) {
        finish.run();
      } else {
        context.snapshotsOf(group.id()).add(Task.of(finish));
      }
    }

    /** On the loop. The result reads the log, except for a shard, which cannot be rewound. */
    private Supplier<String> lastEntries(long index, Membership members) {
      long term = core.termOf(index);
      long firstIndex = core.status().firstIndex();
      LogFingerprint log = new LogFingerprint(context.storage, group.id());
      return () -> isShard(members) ? "" : log.describe(index, term, firstIndex);
    }

    /** On the loop. */
    void openSnapshot(int attempt) {
      SnapshotMetadata snapshot = snapshots.servable();
      if (snapshot == null) {
        fail(refusal(Refusal.Reason.RESTORING, ""));
      } else {
        Supplier<String> lastEntries = lastEntries(snapshot.index(), snapshot.membership());
        context.snapshotsOf(group.id()).add(Task.of(() -> use(snapshot, lastEntries, attempt)));
      }
    }

    /** On the snapshot worker. An open snapshot outlasts compaction. */
    private void use(SnapshotMetadata snapshot, Supplier<String> lastEntries, int attempt) {
      try {
        SnapshotStore.Source source = context.storage.snapshots().open(group.id(), snapshot.id());
        if (source != null) {
          succeed(
              describe(
                  snapshot.index(), snapshot.membership(), 1, source.size(), lastEntries.get()),
              sink -> sink.accept(BackupPart.SNAPSHOT, source.size(), SnapshotInput.of(source)),
              source::close);
        } else if (attempt < MAX_ATTEMPTS) {
          group.post(() -> openSnapshot(attempt + 1));
        } else {
          throw new IOException(
              "the snapshot " + snapshot.id() + " is missing; use another member");
        }
      } catch (IOException | RuntimeException e) {
        fail(e);
      }
    }

    private BackupPart describe(
        long index, Membership members, int files, long bytes, String lastEntries) {
      return new BackupPart(
          group.id(),
          context.identity.clusterId(),
          index,
          Instant.ofEpochMilli(context.clock.epochMillis()),
          levelOf(members),
          control == null ? 1 : control.version(),
          members.leaseReads(),
          snapshots.durable() != null,
          files,
          bytes,
          Optional.empty(),
          List.of(),
          sourceOf(members),
          members.founding().id(),
          lastEntries);
    }

    private BackupPart.Source sourceOf(Membership members) {
      // Only the catalog knows a shard's service.
      return new BackupPart.Source(
          isShard(members) ? 0 : members.originId(),
          members.originId(),
          members.withFeatureLevel(levelOf(members)).keepsOrigin());
    }

    /** The state may have reached the lowest level before the configuration is lifted to it. */
    private int levelOf(Membership members) {
      return Math.max(members.featureLevel(), context.lowestFeatureLevel);
    }

    private void succeed(BackupPart part, Contents contents, Closeable resource) {
      AtomicBoolean isClosed = new AtomicBoolean();
      GroupImage image =
          new GroupImage() {
            @Override
            public BackupPart part() {
              return part;
            }

            @Override
            public void copyTo(FileSink sink) throws IOException {
              if (isClosed.get()) {
                throw new IllegalStateException("the image is closed; capture another");
              }
              contents.copyTo(sink);
            }

            @Override
            public void close() throws IOException {
              if (!isClosed.getAndSet(true)) {
                release(Capture.this);
                resource.close();
              }
            }
          };
      group.applies().add(Task.of(() -> pass(image, null, result)));
    }
  }
}
