// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.placement.Zones;
import dev.balsa.remote.proto.CreateRequest;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.MemberReport;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.StoredReplica;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that resize one group, and settle replicas that the catalog does not expect. */
@NullMarked
final class PlacementCommands {
  private PlacementCommands() {}

  /** Hosts that the operator names are never refused for their zones. */
  static List<String> zoneWarnings(Calls calls, String subject, Collection<Long> hosts) {
    Zones zones = Problems.zones(calls.survey());
    Set<Long> voters = new TreeSet<>(hosts);
    return zones.knows(voters) && !zones.isSafe(voters) && !voters.isEmpty()
        ? List.of(
            "on hosts %s, %s does not survive the loss of zone %s"
                .formatted(voters, subject, String.join(" or ", zones.critical(voters))))
        : List.of();
  }

  /** Judges the destination, and not the moment at which source and target both vote. */
  static List<String> zoneWarningsOfMove(Calls calls, long shard, long from, long to) {
    if (!calls.survey().replicas.containsKey(shard)) {
      return List.of();
    }
    List<Long> voters =
        calls.survey().group(shard).getMembersList().stream()
            .filter(MemberReport::getVoter)
            .map(MemberReport::getId)
            .toList();
    return zoneWarnings(calls, "shard " + shard, Zones.moved(voters, from, to));
  }

  /** Prints its plan, and carries it out once that is confirmed. */
  abstract static class Planned extends ReplicaCommands.Subcommand {
    @Option(
        names = {"-n", "--dry-run"},
        description = "Show the plan, and change nothing.")
    boolean isDryRun;

    boolean isConfirmed(Table plan, List<String> warnings, String consequence) throws IOException {
      if (isDryRun) {
        tool.terminal.print(plan);
      } else {
        tool.terminal.explain(plan);
      }
      warnings.forEach(tool.terminal::warn);
      if (!isDryRun) {
        tool.terminal.confirm(consequence);
      }
      return !isDryRun;
    }
  }

  abstract static class OnShardOrCatalog extends Planned {
    @Parameters(paramLabel = "SHARD", arity = "0..1", description = "A shard's id, or 'catalog'.")
    String name = "";

    long group(Survey survey) {
      try {
        return Syntax.isCatalog(name) ? survey.newest().getMainGroup() : Syntax.number(name);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "SHARD must be a shard's id or 'catalog', but is '" + name + "'", e);
      }
    }

    String subject() {
      return Syntax.isCatalog(name) ? "the catalog" : "shard " + name;
    }
  }

  @Command(name = "resize", description = "Set the hosts of a shard, or the voters of the catalog.")
  static final class Resize extends OnShardOrCatalog {
    @Option(
        names = "--hosts",
        required = true,
        split = ",",
        preprocessor = Syntax.Items.class,
        paramLabel = "HOST",
        description = "All of them, afterwards.")
    Set<Long> hosts = new TreeSet<>();

    @Override
    public Integer call() throws InterruptedException, IOException {
      Calls calls = tool.connect(0);
      if (!calls.survey().newest().getSharded()) {
        throw new AdminException("this service has one group and no shards; use add and remove");
      }
      long id = group(calls.survey());
      HostReport cluster = calls.survey().newest();
      List<Long> known = cluster.getHostsList().stream().map(MemberReport::getId).toList();
      if (hosts.isEmpty() || !known.containsAll(hosts)) {
        throw new AdminException(
            "--hosts " + hosts + " must be among the hosts " + known + "; see 'add'");
      }
      boolean isCatalog = id == cluster.getMainGroup();
      List<Long> now =
          isCatalog
              ? cluster.getHostsList().stream()
                  .filter(MemberReport::getVoter)
                  .map(MemberReport::getId)
                  .toList()
              : hostsOf(calls.placement(), id);
      Table table = new Table("host", "action");
      String enters = isCatalog ? "promote" : "copy";
      String leaves = isCatalog ? "demote" : "delete";
      Stream.concat(now.stream(), hosts.stream())
          .distinct()
          .sorted()
          .forEach(
              host ->
                  table.add(
                      host, !now.contains(host) ? enters : hosts.contains(host) ? "keep" : leaves));
      List<String> warnings =
          hosts.size() < 3
              ? List.of("with fewer than 3 voters, " + subject() + " stops if any of them fails")
              : zoneWarnings(calls, subject(), hosts);
      String what = subject() + " to hosts " + new TreeSet<>(hosts);
      if (isConfirmed(table, warnings, "resizes " + what)) {
        calls.watch(
            0,
            stub -> stub.resize(CreateRequest.newBuilder().setShard(id).addAllHosts(hosts).build()),
            placement ->
                placement.getShardsList().stream()
                    .filter(each -> each.getId() == id)
                    .forEach(tool.terminal::progress));
        tool.terminal.done("resized " + what);
      }
      return 0;
    }

    private static List<Long> hostsOf(Placement placement, long id) {
      return placement.getShardsList().stream()
          .filter(each -> each.getId() == id)
          .findFirst()
          .orElseThrow(
              () -> new AdminException("there is no shard " + id + "; 'shards' lists them"))
          .getHostsList();
    }
  }

  @Command(
      name = "unexpected",
      description = "List the stored replicas that the catalog does not expect.")
  static final class Unexpected extends ReplicaCommands.Subcommand {
    @Override
    public Integer call() throws InterruptedException {
      tool.terminal.print(Listings.unexpected(tool.connectToRead(0).unexpected()));
      return 0;
    }
  }

  abstract static class OnUnexpected extends Planned {
    @Option(
        names = "--host",
        required = true,
        paramLabel = "ID",
        description = "The replica's host.")
    long host;

    /** Runs the call on the replica's host, if the replica is listed and the operator confirms. */
    int settle(long shard, String consequence, Calls.Rpc<Empty> rpc, String result)
        throws InterruptedException, IOException {
      Calls calls = tool.connect(0);
      List<StoredReplica> found =
          calls.unexpected().stream()
              .filter(each -> each.getGroup() == shard && each.getHost() == host)
              .toList();
      if (found.isEmpty()) {
        throw new AdminException(
            "host %s has no unexpected replica of shard %s; 'unexpected' lists them"
                .formatted(host, shard));
      }
      if (isConfirmed(Listings.unexpected(found), List.of(), consequence)) {
        run(calls, shard, rpc, result);
      }
      return 0;
    }

    void run(Calls calls, long shard, Calls.Rpc<Empty> rpc, String result)
        throws InterruptedException {
      calls.onHost(calls.survey().answered.getOrDefault(host, calls.survey().any(0, 0)), rpc);
      tool.terminal.done(result + " the replica of shard " + shard + " on host " + host);
    }
  }

  @Command(name = "discard", description = "Delete unexpected replicas and their data.")
  static final class Discard extends OnUnexpected {
    /** The reason as every release reports it. The protocol has no code for it. */
    private static final String COMPACTED =
        "the entries that could show it to be obsolete are compacted";

    @Parameters(
        paramLabel = "SHARD",
        arity = "0..1",
        description = "Default: all that the host keeps only because a log is compacted.")
    @Nullable Long shard;

    @Override
    public Integer call() throws InterruptedException, IOException {
      return shard == null ? discardCompacted() : discard(shard);
    }

    /** A replica that is known to differ, or may be the last with data, has to be named. */
    private int discardCompacted() throws InterruptedException, IOException {
      Calls calls = tool.connect(0);
      List<StoredReplica> kept =
          calls.unexpected().stream().filter(each -> each.getHost() == host).toList();
      List<StoredReplica> found =
          kept.stream()
              .filter(each -> each.getProblem().equals(COMPACTED))
              .filter(each -> calls.survey().hasLeader(each.getGroup()))
              .toList();
      String rest =
          "host %s keeps %s unexpected replicas for other reasons, or of shards without a leader; see 'unexpected', and name each shard"
              .formatted(host, kept.size() - found.size());
      if (found.isEmpty()) {
        throw new AdminException(
            kept.isEmpty()
                ? "host " + host + " has no unexpected replica; 'unexpected' lists them"
                : rest);
      }
      String consequence =
          "deletes these %s replicas, which may hold writes that their shards lack"
              .formatted(found.size());
      List<String> warnings = found.size() < kept.size() ? List.of(rest) : List.of();
      if (isConfirmed(Listings.unexpected(found), warnings, consequence)) {
        for (StoredReplica each : found) {
          long id = each.getGroup();
          run(calls, id, stub -> stub.discardReplica(Tool.target(id, host)), "discarded");
        }
      }
      return 0;
    }

    private int discard(long shard) throws InterruptedException, IOException {
      return settle(
          shard,
          "deletes that replica, which may hold writes that the shard lacks",
          stub -> stub.discardReplica(Tool.target(shard, host)),
          "discarded");
    }
  }

  @Command(
      name = "reinstate",
      description = "Place a shard on an unexpected replica and its fellow members.")
  static final class Reinstate extends OnUnexpected {
    @Parameters(paramLabel = "SHARD")
    long shard;

    @Override
    public Integer call() throws InterruptedException, IOException {
      return settle(
          shard,
          "serves the shard from that replica, without the writes that it lacks; other copies keep their files",
          stub -> stub.reinstateReplica(Tool.target(shard, host)),
          "reinstated");
    }
  }
}
