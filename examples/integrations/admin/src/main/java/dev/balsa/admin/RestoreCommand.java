// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupProgress;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.backup.RestoreResult;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.remote.proto.ShardReport;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Restores one host of a new cluster, or one shard of a running cluster. */
@NullMarked
@Command(
    name = "restore",
    description = {
      "Restore a backup into a new cluster, or one shard into a running one.",
      "For a new cluster, run it on each founding host before the service starts, with the same file, --members and --token. For a shard, pass --shard and --endpoints."
    })
final class RestoreCommand extends BackupCommands.OnFile {
  /** The service continues the log with its own segment size. */
  private static final int SEGMENT_BYTES = 4 << 20;

  private static final int MAX_NAMED_SHARDS = 20;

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
      description =
          "The new cluster's token, which it needs: restore-1, then restore-2, up to 999.")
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
      description = "The lost or deleted shard. Its writes since the backup are gone.")
  private @Nullable Long shard;

  @Option(
      names = "--stopped",
      split = ",",
      preprocessor = Syntax.Items.class,
      paramLabel = "HOST",
      description = "The shard's unreachable hosts, which must be stopped. Gives up their data.")
  private Set<Long> stopped = new TreeSet<>();

  @Option(
      names = "--replace",
      description = "With --shard: stop a live or halted shard, and set its data aside.")
  private boolean isReplacing;

  @Option(
      names = "--service",
      paramLabel = "ID",
      description = "The service that the backup must be of; for --shard, this one by default.")
  private @Nullable String service;

  @Option(
      names = "--new-service",
      description = "Give the new cluster its own service id, as for a staging copy.")
  private boolean isNewService;

  @Option(names = "--min-term", paramLabel = "TERM", description = "Continue above this term.")
  private long minTerm;

  @Option(
      names = "--min-index",
      paramLabel = "INDEX",
      description = "Continue above this log index or session id.")
  private long minIndex;

  private String activity = "verifying";

  private interface Restore {
    void from(Backup backup) throws IOException, InterruptedException;
  }

  @Override
  void run() throws IOException, InterruptedException {
    RestoreOptions options = new RestoreOptions(0, isNewService, isReplacing, minTerm, minIndex);
    if (service != null) {
      options = options.ofService(service);
    }
    Restore restore = shard == null ? newCluster(options) : oneShard(shard, options);
    try (Backup backup = open()) {
      activity = "restoring";
      restore.from(backup);
    }
  }

  private Backup open() throws IOException {
    Consumer<BackupProgress> bar = each -> tool.terminal.bar.show(activity, each);
    if (!isStandardStream() && (Files.isRegularFile(file) || Files.isDirectory(file))) {
      return Backup.open(file, bar);
    }
    Path near =
        dataDirectory != null && Files.isDirectory(dataDirectory) ? dataDirectory : Path.of("");
    try (InputStream in =
        isStandardStream() ? tool.terminal.streams.in() : Files.newInputStream(file)) {
      return Backup.open(in, near, bar);
    }
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(problem);
    }
  }

  private Restore newCluster(RestoreOptions options) {
    Path wal = dataDirectory == null ? walDirectory : dataDirectory.resolve("wal");
    if (wal == null || id == 0 || members.isEmpty() || !stopped.isEmpty() || isReplacing) {
      throw new IllegalArgumentException(
          "pass --id, --members and --data-dir or --wal-dir for a new cluster, or --shard for one shard");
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
      requireWholeService(backup);
      require(
          machines != null || backup.info().parts().stream().noneMatch(part -> part.isDurable()),
          "the backup holds databases; name their directory with --machine-dir");
      if (backup.info().source().service() == 0 && service != null) {
        tool.terminal.confirm("backup has no service id, so it may be of another service");
      } else if (backup.info().source().service() == 0) {
        tool.terminal.warn("this backup has no service id; make sure that it is of this service");
      }
      RestoreResult result;
      // Never started. It checks and normalizes the addresses as the service's own would.
      try (NettyTransport syntax =
          NettyTransport.builder().bind("127.0.0.1:0").plaintext().build()) {
        host.transport(syntax);
        result =
            backup.info().isSharded()
                ? Shards.restore(host, backup, options)
                : host.restore(backup, options);
      }
      if (result != RestoreResult.RESTORED) {
        tool.terminal.done(
            "changed nothing: host %s was restored from this backup earlier, and keeps its later writes. To go back to the backup, move the directories of all hosts away and use a new --token"
                .formatted(id));
        return;
      }
      warnOfOmitted(backup.info());
      if (options.floorIndex() == 0) {
        tool.terminal.warn(
            backup.info().describeFencing(token)
                + ". If there was one, restore into empty directories with --min-term and --min-index");
      }
      tool.terminal.done(
          "restored %s for host %s; start it once hosts %s are all restored, and then run 'balsa-admin init'"
              .formatted(BackupCommands.summary(backup.info()), id, founders.addresses().keySet()));
    };
  }

  /** Without a catalog no service would start the shard, and the new cluster would be empty. */
  private static void requireWholeService(Backup backup) {
    BackupPart first = backup.info().parts().get(0);
    // Only a shard's part names a service other than its own group.
    if (!backup.info().isSharded() && first.source().service() != first.source().origin()) {
      throw new AdminException(
          "%s holds only shard %s, and a new cluster needs a backup of the whole service; use one, or restore this shard into a running cluster with --shard %s"
              .formatted(backup, first.group(), first.group()));
    }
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

  private Restore oneShard(long lost, RestoreOptions options) throws InterruptedException {
    require(
        !isNewService
            && id == 0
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
    if (!calls.survey().newest().getSharded()) {
      throw new AdminException(
          "this service has one group and no shards; restore its backup into a new cluster, with --id, --members and --data-dir");
    }
    // The host that restores takes the operator's word for hosts that it cannot reach.
    List<Long> running =
        calls.survey().replicas.getOrDefault(lost, Map.of()).entrySet().stream()
            .filter(each -> stopped.contains(each.getKey()) && each.getValue().getCommit() > 0)
            .map(Map.Entry::getKey)
            .toList();
    if (!running.isEmpty()) {
      throw new AdminException(
          "shard %s still runs: hosts %s hold its data and answer this tool; stop them, or leave them out of --stopped"
              .formatted(lost, running));
    }
    // The placement does not list a deleted shard.
    Optional<ShardReport> report = find(calls, lost);
    List<Long> hosts = report.map(ShardReport::getHostsList).orElse(List.of());
    String phase = report.map(ShardReport::getPhase).orElse("LOST");
    // The host decides, but only after the whole upload.
    if (!phase.equals("LOST") && stopped.isEmpty() && !isReplacing) {
      throw new AdminException(
          "shard %s is %s on hosts %s, and not LOST. If a replica is left, use 'recover'; if its hosts are gone for good, name them with --stopped; if its data is wrong, pass --replace"
              .formatted(lost, phase, hosts));
    }
    return backup -> {
      BackupPart part = backup.part(lost);
      tool.terminal.explain(BackupCommands.contents(List.of(part)));
      if (!part.source().isPermanent() || part.source().service() == 0) {
        tool.terminal.warn(
            "this backup has no permanent service id; make sure that it is of this service");
      }
      warnOfLaterShards(calls, backup, lost);
      tool.terminal.confirm(
          "%sgives up all writes to shard %s since that backup%s"
              .formatted(
                  isReplacing ? "stops the replicas on hosts " + hosts + " and " : "",
                  lost,
                  stopped.isEmpty()
                      ? ""
                      : ", and confirms that hosts " + stopped + " are stopped"));
      try {
        calls.onShard(hosts, host -> upload(host, backup, lost, options));
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
      tool.terminal.done("restored shard " + lost + describePlacement(calls, lost, hosts.size()));
    };
  }

  /** Nothing records which shard a copy came from, so any that the file lacks may be one. */
  private void warnOfLaterShards(Calls calls, Backup backup, long lost)
      throws InterruptedException {
    List<Long> lacking =
        calls.placement().getShardsList().stream()
            .map(ShardReport::getId)
            .filter(each -> backup.info().part(each).isEmpty())
            .toList();
    if (!lacking.isEmpty()) {
      tool.terminal.warn(
          "the service has shards that this backup lacks: %s%s. If shard %s was divided since the backup, do not restore it alone, or two shards would own the same keys; use a later backup"
              .formatted(
                  lacking.subList(0, Math.min(lacking.size(), MAX_NAMED_SHARDS)),
                  lacking.size() > MAX_NAMED_SHARDS ? " and more" : "",
                  lost));
    }
  }

  private static Optional<ShardReport> find(Calls calls, long shard) throws InterruptedException {
    return calls.placement().getShardsList().stream()
        .filter(each -> each.getId() == shard)
        .findAny();
  }

  private static String describePlacement(Calls calls, long shard, int formerCount)
      throws InterruptedException {
    try {
      List<Long> hosts = find(calls, shard).map(ShardReport::getHostsList).orElse(List.of());
      return " on hosts "
          + hosts
          + (hosts.size() == formerCount
              ? ""
              : "; to change its replicas, run 'resize " + shard + " --hosts ...'");
    } catch (AdminException e) {
      return "; 'shards' lists its hosts"; // The restore has succeeded all the same.
    }
  }

  private void upload(Survey.Host host, Backup backup, long lost, RestoreOptions options)
      throws InterruptedException {
    try {
      ShardUpload.restore(
          tool.endpoints.backups(host.address()),
          backup,
          lost,
          stopped,
          options,
          tool.terminal.bar);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
