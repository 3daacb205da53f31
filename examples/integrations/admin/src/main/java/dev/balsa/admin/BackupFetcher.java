// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import com.google.protobuf.ByteString;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.proto.BackupChunk;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.ShardReport;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Collects the parts of a backup, each from the first of its hosts that can supply it. */
@NullMarked
final class BackupFetcher {
  private static final long PAUSE_MILLIS = 250;

  /** The writer cannot continue, as when a host has failed within its part. Another writer may. */
  static final class BrokenOff extends IOException {
    private static final long serialVersionUID = 1;

    BrokenOff(String message) {
      super(message);
    }
  }

  private final Tool tool;
  private final Calls calls;
  private final String activity;

  /** They are asked last from then on. */
  private final Set<Long> failedHosts = new HashSet<>();

  BackupFetcher(Tool tool, Calls calls, String activity) {
    this.tool = tool;
    this.calls = calls;
    this.activity = activity;
  }

  /** Writes this group, and after a catalog all its shards but the omitted ones. */
  BackupInfo writeTo(BackupWriter writer, long group, Set<Long> omitted)
      throws IOException, InterruptedException {
    writer.without(omitted).onProgress(progress -> tool.terminal.bar.show(activity, progress));
    add(writer, group);
    Set<Long> known = new HashSet<>(omitted);
    for (long shard : writer.missingShards()) {
      add(writer, shard);
      known.add(shard);
    }
    if (group == Shards.CATALOG_GROUP) {
      requireNoNewCopy(known);
    }
    return writer.finish();
  }

  /**
   * Since the catalog was captured, a shard may have dropped keys that only a new copy has. A new
   * shard is harmless if it is seen to have begun empty, in the first generation of indexes.
   */
  private void requireNoNewCopy(Set<Long> known) throws BrokenOff, InterruptedException {
    List<Long> added =
        calls.placement().getShardsList().stream()
            .filter(shard -> !known.contains(shard.getId()) && !shard.getPhase().equals("CREATING"))
            .map(ShardReport::getId)
            .toList();
    Survey survey = added.isEmpty() ? calls.survey() : calls.refresh();
    for (long shard : added) {
      long commit = survey.replicas.containsKey(shard) ? survey.group(shard).getCommit() : 0;
      if (commit == 0 || Founding.generationOf(commit) > 0) {
        throw new BrokenOff(
            "shard %s was copied or restored during the backup, which may lack its keys"
                .formatted(shard));
      }
    }
  }

  private void add(BackupWriter writer, long group) throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (true) {
      List<Survey.Host> hosts = hostsOf(group);
      List<String> failures = new ArrayList<>();
      boolean mayPass = hosts.isEmpty();
      for (Survey.Host host : hosts) {
        long id = host.report().getId();
        try {
          fetch(writer, group, host);
          failures.forEach(why -> tool.terminal.warn("skipped for group " + group + ": " + why));
          return;
        } catch (AdminException e) {
          failedHosts.add(id);
          failures.add("host " + id + ": " + e.getMessage());
          mayPass |= e.isRetryable;
        }
      }
      if (!mayPass || System.nanoTime() - start > tool.timeout.toNanos()) {
        throw new AdminException(
            "cannot back up group %s: %s%s"
                .formatted(
                    group,
                    hosts.isEmpty()
                        ? "no host that answers runs it; see 'members'"
                        : String.join("; ", failures),
                    writer.missingShards().contains(group)
                        ? ". To back up the other shards, pass --without " + group
                        : ""));
      }
      Thread.sleep(PAUSE_MILLIS);
      calls.refresh();
    }
  }

  /** Followers come first, because making an image pauses a replica. */
  private List<Survey.Host> hostsOf(long group) {
    Survey survey = calls.survey();
    return survey.replicas.getOrDefault(group, Map.of()).entrySet().stream()
        .filter(each -> each.getValue().getState().equals("RUNNING"))
        .sorted(
            Comparator.<Map.Entry<Long, GroupReport>, Boolean>comparing(
                    each -> failedHosts.contains(each.getKey()))
                .thenComparing(each -> each.getValue().getLeader() == 0)
                .thenComparing(each -> each.getValue().getLeader() == each.getKey())
                .thenComparingLong(each -> -each.getValue().getApplied()))
        .map(each -> survey.host(each.getKey()))
        .toList();
  }

  /** Throws {@link AdminException} only if the writer is unchanged. */
  private void fetch(BackupWriter writer, long group, Survey.Host host) throws IOException {
    long id = host.report().getId();
    tool.terminal.bar.show("host " + id + " is preparing group " + group);
    try (Chunks chunks =
        new Chunks(tool.endpoints.backups(host.address()).fetch(Tool.target(group, 0)))) {
      if (!chunks.fill()) {
        throw new AdminException("it has sent nothing");
      }
      try {
        writer.add(chunks);
      } catch (AdminException | BackupException e) {
        failedHosts.add(id);
        throw new BrokenOff(
            "host %s failed while sending group %s: %s".formatted(id, group, e.getMessage()));
      }
    }
  }

  /** Asks for each chunk when the last is used up, so a slow disk or pipe slows the host. */
  private static final class Chunks extends InputStream {
    private final BlockingClientCall<?, BackupChunk> call;
    private InputStream current = ByteString.EMPTY.newInput();

    Chunks(BlockingClientCall<?, BackupChunk> call) {
      this.call = call;
    }

    /** False at the end. */
    boolean fill() throws IOException {
      try {
        while (current.available() == 0) {
          BackupChunk next = call.read();
          if (next == null) {
            return false;
          }
          current = next.getData().newInput();
        }
        return true;
      } catch (StatusException e) {
        throw AdminException.of(e);
      } catch (InterruptedException e) {
        throw new InterruptedIOException("interrupted");
      }
    }

    @Override
    public int read() throws IOException {
      return fill() ? current.read() : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      return fill() ? current.read(bytes, offset, length) : -1;
    }

    @Override
    public void close() {
      call.cancel("the tool has stopped reading", null);
    }
  }
}
