// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.TemporaryDirectory;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.proto.ShardReport;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Restores one host of a new cluster, or one lost shard of a running cluster. */
@NullMarked
@Command(
    name = "restore",
    description = {
      "Restore a backup into a new cluster, or one lost shard into a running one.",
      "For a new cluster, run it on each founding host before the service starts, with the same file, --members and --token. For a shard, pass --shard and --endpoints."
    })
final class RestoreCommand extends BackupCommands.OnFile {
  /** The service continues the log with its own segment size. */
  private static final int SEGMENT_BYTES = 4 << 20;

  @Option(names = "--id", paramLabel = "ID", description = "This host's id in the new cluster.")
  private long id;

  @Option(
      names = "--members",
      split = ",",
      preprocessor = Syntax.Items.class,
      paramLabel = "ID=HOST:PORT",
      description = "The peer addresses of the new cluster's founders.")
  private List<String> members = new ArrayList<>();

  @Option(
      names = "--client-addresses",
      split = ",",
      preprocessor = Syntax.Items.class,
      paramLabel = "ID=HOST:PORT",
      description = "Their remote ports, if the service passes these to bootstrap.")
  private List<String> clientAddresses = new ArrayList<>();

  @Option(
      names = "--token",
      paramLabel = "TEXT",
      description = "The new cluster's token. Use a new one for each restore.")
  private String token = "";

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "Short for --wal-dir DIR/wal --machine-dir DIR/machines, as balsa.data-dir.")
  private @Nullable Path dataDirectory;

  @Option(names = "--wal-dir", paramLabel = "DIR", description = "The log's empty directory.")
  private @Nullable Path walDirectory;

  @Option(
      names = "--machine-dir",
      paramLabel = "DIR",
      description = "The empty directory for the databases of durable state machines.")
  private @Nullable Path machineDirectory;

  @Option(
      names = "--shard",
      paramLabel = "SHARD",
      description = "The lost shard. Its writes since the backup are gone.")
  private @Nullable Long shard;

  @Option(
      names = "--stopped",
      split = ",",
      preprocessor = Syntax.Items.class,
      paramLabel = "HOST",
      description = "The shard's unreachable hosts, which must be stopped. Gives up their data.")
  private Set<Long> stopped = new TreeSet<>();

  private String activity = "verifying";

  private interface Restore {
    void from(Backup backup) throws IOException, InterruptedException;
  }

  @Override
  void run() throws IOException, InterruptedException {
    Restore restore = shard == null ? newCluster() : lostShard(shard);
    if (!isStandardStream()) {
      restore.from(open(file));
      return;
    }
    // Nothing may change before all is verified, so the backup is read twice.
    Path near =
        dataDirectory != null && Files.isDirectory(dataDirectory) ? dataDirectory : Path.of("");
    try (TemporaryDirectory scratch = TemporaryDirectory.create(near, /* isForCode= */ false)) {
      Path copy = scratch.path().resolve("input.tar");
      try (OutputStream out = Files.newOutputStream(copy)) {
        tool.terminal.streams.in().transferTo(out);
      }
      restore.from(open(copy));
    }
  }

  private Backup open(Path source) throws IOException {
    Backup backup = Backup.open(source, each -> tool.terminal.bar.show(activity, each));
    activity = "restoring";
    return backup;
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(problem);
    }
  }

  private Restore newCluster() {
    Path wal = dataDirectory == null ? walDirectory : dataDirectory.resolve("wal");
    if (wal == null || id == 0 || members.isEmpty() || !stopped.isEmpty()) {
      throw new IllegalArgumentException(
          "pass --id, --members and --data-dir or --wal-dir for a new cluster, or --shard for a lost shard");
    }
    require(
        dataDirectory == null || (walDirectory == null && machineDirectory == null),
        "--data-dir stands for --wal-dir and --machine-dir; pass one or the others");
    Members founders = founders();
    RaftHostBuilder host =
        RaftHost.builder()
            .self(id)
            .storage(Wal.in(WalConfig.of(wal).withSegmentBytes(SEGMENT_BYTES)))
            .bootstrap(founders, token.strip());
    Path machines = dataDirectory == null ? machineDirectory : dataDirectory.resolve("machines");
    if (machines != null) {
      host.machineDirectory(machines);
    }
    return backup -> {
      require(
          machines != null || backup.info().parts().stream().noneMatch(part -> part.isDurable()),
          "the backup holds databases; name their directory with --machine-dir");
      // Never started. It checks and normalizes the addresses as the service's own would.
      try (NettyTransport syntax =
          NettyTransport.builder().bind("127.0.0.1:0").plaintext().build()) {
        host.transport(syntax);
        var unused =
            backup.info().isSharded() ? Shards.restore(host, backup) : host.restore(backup);
      }
      tool.terminal.done(
          "restored %s for host %s; start it once hosts %s are all restored"
              .formatted(BackupCommands.summary(backup.info()), id, founders.addresses().keySet()));
    };
  }

  private Members founders() {
    Members founders = Members.of(members.toArray(String[]::new));
    if (!clientAddresses.isEmpty()) {
      for (var each : Members.of(clientAddresses.toArray(String[]::new)).addresses().entrySet()) {
        founders = founders.withClientAddress(each.getKey(), each.getValue());
      }
    }
    return founders;
  }

  private Restore lostShard(long lost) throws InterruptedException {
    require(
        id == 0
            && members.isEmpty()
            && clientAddresses.isEmpty()
            && token.isEmpty()
            && dataDirectory == null
            && walDirectory == null
            && machineDirectory == null,
        "--shard restores into the running cluster at --endpoints; leave out the options for a new cluster");
    require(
        !isStandardStream() || tool.terminal.isConfirmed(),
        "standard input is the backup, so it cannot confirm; pass --yes");
    Calls calls = tool.connect(0);
    ShardReport report =
        calls.placement().getShardsList().stream()
            .filter(each -> each.getId() == lost)
            .findAny()
            .orElseThrow(
                () -> new AdminException("there is no shard " + lost + "; 'shards' lists them"));
    // The host decides, but only after the whole upload.
    if (!report.getPhase().equals("LOST") && stopped.isEmpty()) {
      throw new AdminException(
          "shard %s is %s on hosts %s, and not LOST. If a replica is left, use 'recover'; if its hosts are gone for good, name them with --stopped"
              .formatted(lost, report.getPhase(), report.getHostsList()));
    }
    return backup -> {
      tool.terminal.explain(BackupCommands.contents(List.of(backup.part(lost))));
      tool.terminal.confirm(
          "gives up all writes to shard %s since that backup%s"
              .formatted(
                  lost,
                  stopped.isEmpty()
                      ? ""
                      : ", and confirms that hosts " + stopped + " are stopped"));
      try {
        calls.onShard(report.getHostsList(), host -> upload(host, backup, lost));
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
      tool.terminal.done("restored shard " + lost);
    };
  }

  private void upload(Survey.Host host, Backup backup, long lost) throws InterruptedException {
    try {
      ShardUpload.restore(
          tool.endpoints.backups(host.address()), backup, lost, stopped, tool.terminal.bar);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
