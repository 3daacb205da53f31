// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import com.google.protobuf.ByteString;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.util.TemporaryDirectory;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.BackupChunk;
import dev.balsa.remote.proto.BackupsGrpc;
import dev.balsa.remote.proto.CopyResult;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.RestoreChunk;
import dev.balsa.remote.proto.Target;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams backups out, and the backup for a lost shard or a copy in.
 *
 * <p><b>Threads.</b> Calls start on their event loop. Each then has a thread, since it blocks on
 * the disk.
 */
@NullMarked
final class BackupService extends BackupsGrpc.BackupsImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(PortLogger.NAME);
  private static final int MAX_TRANSFERS = 4;

  /** Covers a transfer's copy buffers, or the chunks that wait to be stored. */
  private static final int BUFFER_BYTES = 1 << 20;

  private static final int WAITING_CHUNKS = 8;

  /** An upload leaves this much free, because the log may be on the same disk. */
  private static final long SPARE_DISK_BYTES = 64 << 20;

  /** Caps the disk space that a copy sees. Only for tests, which cannot shrink a disk. */
  static volatile long maxUsableBytes = Long.MAX_VALUE;

  private final Semaphore capacity = new Semaphore(MAX_TRANSFERS);
  private final LocalGroups groups;
  private final Access access;

  private interface Work {
    void run() throws IOException;
  }

  private interface Upload<T> {
    void run(RestoreChunk first, Transfer transfer, ServerCallStreamObserver<T> out)
        throws IOException;
  }

  BackupService(LocalGroups groups, Access access) {
    this.groups = groups;
    this.access = access;
  }

  @Override
  public void fetch(Target in, StreamObserver<BackupChunk> responses) {
    var out = (ServerCallStreamObserver<BackupChunk>) responses;
    Transfer transfer = new Transfer(out);
    start(
        "Fetch",
        in.getGroup(),
        transfer,
        out,
        () -> {
          try (GroupImage image = GroupImage.await(capture(in.getGroup()))) {
            image.writeTo(transfer.sendingTo(out));
          }
        });
  }

  private CompletableFuture<GroupImage> capture(long group) {
    Shards<?, ?, ?> shards = groups.shards();
    return shards == null || group < 0 || group > Shards.CATALOG_GROUP
        ? RunningNode.of(groups.node(group)).capture()
        : shards.capture(group == 0 ? Shards.CATALOG_GROUP : group);
  }

  @Override
  public StreamObserver<RestoreChunk> restoreShard(StreamObserver<Empty> responses) {
    return receive("RestoreShard", responses, this::restore);
  }

  @Override
  public StreamObserver<RestoreChunk> copyShard(StreamObserver<CopyResult> responses) {
    return receive("CopyShard", responses, this::copy);
  }

  private <T> StreamObserver<RestoreChunk> receive(
      String name, StreamObserver<T> responses, Upload<T> upload) {
    var out = (ServerCallStreamObserver<T>) responses;
    Transfer transfer = new Transfer(out);
    // The first message names the shard. No other is read before the caller is authorized.
    out.disableAutoRequest();
    out.request(1);
    return new StreamObserver<>() {
      private boolean isStarted;

      @Override
      public void onNext(RestoreChunk chunk) {
        transfer.onChunk(chunk.getData());
        if (!isStarted) {
          isStarted = true;
          start(name, chunk.getShard(), transfer, out, () -> upload.run(chunk, transfer, out));
        }
      }

      @Override
      public void onCompleted() {
        transfer.onInputOver();
        if (!isStarted) {
          fail(
              transfer, out, Failures.refused("INVALID", "the call has no message; send a backup"));
        }
      }

      @Override
      public void onError(Throwable cancelled) {
        // The cancel handler has run.
      }
    };
  }

  private void restore(RestoreChunk first, Transfer transfer, ServerCallStreamObserver<Empty> out)
      throws IOException {
    Shards<?, ?, ?> shards = groups.requireShards();
    RestoreOptions options =
        new RestoreOptions(
            first.getService(), false, first.getReplace(), first.getMinTerm(), first.getMinIndex());
    try (TemporaryDirectory upload = uploadDirectory()) {
      Path file = Files.createFile(upload.path().resolve("upload.tar"));
      long limit = first.getMaxBytes();
      long free = Files.getFileStore(file).getUsableSpace() - SPARE_DISK_BYTES;
      if (limit < 1 || limit > free) {
        throw new RequestRefusedException(
            "TOO_LARGE",
            "max_bytes is %s, and must be 1 to the %s that %s has to spare; free space there, or change the server's java.io.tmpdir"
                .formatted(limit, Math.max(0, free), upload.path().getParent()));
      }
      out.request(WAITING_CHUNKS);
      store(
          transfer,
          file,
          limit,
          "the backup is longer than its max_bytes=" + limit + "; state its size");
      shards
          .restore(
              first.getShard(), Backup.open(file), Set.copyOf(first.getStoppedHostsList()), options)
          .join();
    }
    out.onNext(Empty.getDefaultInstance());
  }

  private void copy(RestoreChunk first, Transfer transfer, ServerCallStreamObserver<CopyResult> out)
      throws IOException {
    Shards<?, ?, ?> shards = groups.requireShards();
    Set<Long> hosts = Set.copyOf(first.getHostsList());
    CopyResult.Builder result = CopyResult.newBuilder();
    try (TemporaryDirectory upload = uploadDirectory()) {
      Path file = Files.createFile(upload.path().resolve("upload.tar"));
      // The sender streams the backup, and does not know its size. The upload, its unpacked
      // checkpoint and the installed database exist at once, maybe on the disk of the log.
      long usable = Math.min(Files.getFileStore(file).getUsableSpace(), maxUsableBytes);
      long limit = Math.max(0, usable - SPARE_DISK_BYTES) / 3;
      out.request(WAITING_CHUNKS);
      store(
          transfer,
          file,
          limit,
          "the backup is longer than %s bytes, a third of what %s has to spare; free space there, or choose other hosts"
              .formatted(limit, upload.path().getParent()));
      if (Files.size(file) == 0) {
        result.setNeedsBackup(shards.needsCopy(first.getShard(), hosts).join());
      } else {
        Backup backup = Backup.open(file);
        result.setCopied(
            shards.createFrom(first.getShard(), hosts, backup, first.getSource()).join());
      }
    }
    out.onNext(result.build());
  }

  private TemporaryDirectory uploadDirectory() throws IOException {
    Path data =
        RunningHost.of(Objects.requireNonNull(groups.host())).machineDirectory().orElse(null);
    // A host has none before its first database. The upload would then go to /tmp, which may be
    // small or read-only.
    if (data != null && !Files.isDirectory(data)) {
      DataFiles.createPrivateDirectories(data);
      DataFiles.syncDirectory(Objects.requireNonNull(data.toAbsolutePath().getParent()));
    }
    return TemporaryDirectory.create(data);
  }

  private static void store(Transfer transfer, Path file, long limit, String ifLonger)
      throws IOException {
    try (OutputStream stored = Files.newOutputStream(file)) {
      long bytes = 0;
      for (ByteString chunk = transfer.receive(); chunk != null; chunk = transfer.receive()) {
        bytes += chunk.size();
        if (bytes > limit) {
          throw new RequestRefusedException("TOO_LARGE", ifLonger);
        }
        chunk.writeTo(stored);
      }
    }
  }

  private void start(String name, long group, Transfer transfer, StreamObserver<?> out, Work work) {
    ServerConnection connection = transfer.metered.connection;
    connection.meters.adminCalls.increment();
    try {
      access.check(Access.caller(), Action.ADMINISTER, groups.resolve(group));
      admit(connection.account);
    } catch (RequestRefusedException e) {
      fail(transfer, out, Failures.of(e));
      return;
    }
    LOG.info("{} requests {} group: {}", Access.caller(), name, group);
    Thread thread =
        new Thread(
            () -> {
              try {
                try {
                  work.run();
                } finally {
                  // Before the answer, so that the client's next call finds the place free.
                  connection.account.release(BUFFER_BYTES);
                  capacity.release();
                }
                out.onCompleted();
              } catch (IOException | RuntimeException | Error e) {
                Failure failure = failureOf(e);
                LOG.warn("{} of group {} has failed: {}", name, group, failure.getDetail());
                fail(transfer, out, failure);
              }
            },
            "balsa-remote-backup");
    thread.setDaemon(true);
    thread.start();
  }

  /** Charges the account and not the call, which would look stalled while its image is made. */
  private void admit(MemoryBudget.Account account) {
    if (!capacity.tryAcquire()) {
      throw new RequestRefusedException(
          "OVERLOADED",
          "the limit of "
              + MAX_TRANSFERS
              + " backups and restores is reached; wait for one to end");
    }
    if (!account.tryCharge(BUFFER_BYTES)) {
      capacity.release();
      throw new RequestRefusedException("OVERLOADED", account.shortage("a transfer", BUFFER_BYTES));
    }
  }

  /** The work throws an {@link IOException} only while it has changed nothing. */
  private static Failure failureOf(Throwable thrown) {
    if (thrown instanceof BackupException refused) {
      return Failures.refused("INVALID", String.valueOf(refused.getMessage()));
    } else if (thrown instanceof IOException) {
      return Failures.refused("IO_FAILED", thrown.toString());
    }
    return Failures.of(thrown);
  }

  private static void fail(Transfer transfer, StreamObserver<?> out, Failure failure) {
    transfer.metered.connection.meters.onFailure(failure);
    out.onError(Failures.toStatus(failure));
  }
}
