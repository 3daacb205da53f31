// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.MoveRequest;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.ShardReport;
import dev.balsa.remote.proto.VersionRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** The commands of {@code balsa-admin}. */
@NullMarked
@Command(
    name = "balsa-admin",
    description = "Administers a running Balsa service through its remote port.",
    subcommands = {
      StatusCommand.class,
      InitCommand.class,
      DataCommands.Call.class,
      DataCommands.Query.class,
      SqlCommand.class,
      ReplicaCommands.Check.class,
      ReplicaCommands.Halted.class,
      ReplicaCommands.Skip.class,
      ReplicaCommands.Replace.class,
      ReplicaCommands.Restart.class,
      SessionCommands.Show.class,
      SessionCommands.SetLimits.class,
      AddCommand.class,
      RecoverCommand.class,
      CreateCommand.class,
      PlacementCommands.Resize.class,
      RebalanceCommand.class,
      PlacementCommands.Unexpected.class,
      PlacementCommands.Discard.class,
      PlacementCommands.Reinstate.class,
      BackupCommands.Take.class,
      BackupCommands.Verify.class,
      RestoreCommand.class,
      KeepCommand.class,
      CheckBuildCommand.class
    },
    synopsisSubcommandLabel = "COMMAND",
    footer =
        "%nExit status: 0 done, 1 refused, 2 usage error, 3 outcome unknown, 4 replicas differ, 5 to 7 not healthy.")
final class AdminTool extends Tool {

  @SuppressWarnings("NullAway.Init") // set by picocli
  @CommandLine.Spec
  private CommandLine.Model.CommandSpec spec;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  boolean isHelp;

  @Option(names = "--version", versionHelp = true, description = "Show this tool's release.")
  boolean isVersion;

  private AdminTool(Terminal terminal) {
    super(terminal);
  }

  /** Runs one command and exits. */
  public static void main(String[] arguments) {
    System.exit(
        run(
            new Terminal(
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)),
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                new PrintWriter(System.err, true, StandardCharsets.UTF_8),
                Streams.standard()),
            arguments));
  }

  static int run(Terminal terminal, String... arguments) {
    AdminTool tool = new AdminTool(terminal);
    try {
      CommandLine parser = new CommandLine(tool);
      parser.getCommandSpec().version("balsa-admin " + BalsaRelease.CURRENT);
      return Syntax.configure(parser)
          .setOut(terminal.out)
          .setErr(terminal.err)
          .setExpandAtFiles(false)
          .setExecutionExceptionHandler((failure, line, parsed) -> tool.report(failure))
          .execute(SqlCommand.protectComments(arguments));
    } finally {
      tool.endpoints.close();
    }
  }

  private int report(Exception failure) {
    terminal.warn(Objects.requireNonNullElse(failure.getMessage(), failure.toString()));
    if (failure instanceof IllegalArgumentException) {
      return 2;
    }
    if (failure instanceof AdminException known && !known.isUnknown) {
      return 1;
    }
    terminal.warn(
        "the outcome is unknown, and the operation may continue; check 'status', 'members' or 'shards'");
    return 3;
  }

  @Command(description = "Show the help of the tool, or of one command.")
  void help(@Parameters(paramLabel = "COMMAND", defaultValue = "") String command) {
    CommandLine tool = spec.commandLine();
    tool.getSubcommands().getOrDefault(command, tool).usage(tool.getOut());
  }

  @Command(description = "List the hosts.")
  void hosts() throws InterruptedException {
    Calls calls = connectToRead(0);
    Survey survey = calls.survey();
    List<Long> draining = null;
    // Only this column needs a quorum.
    if (survey.newest().getSharded() && survey.group(0).getLeader() != 0) {
      try {
        draining = calls.placement().getDrainingList();
      } catch (AdminException e) {
        terminal.warn("cannot read the catalog: " + e.getMessage());
      }
    }
    terminal.print(Listings.hosts(survey, draining));
  }

  @Command(description = "List the groups with leader, lag, feature level and application version.")
  void groups(@Mixin Group group) throws InterruptedException {
    Calls calls = survey(group.id);
    terminal.print(Listings.groups(calls.survey(), deadShards(calls, group.id)));
  }

  @Command(description = "List each group's members with their lag.")
  void members(@Mixin Group group) throws InterruptedException {
    Calls calls = survey(group.id);
    terminal.print(Listings.members(calls.survey(), deadShards(calls, group.id)));
  }

  @Command(description = "List the shards with their placement and moves, and the deleted ids.")
  void shards() throws InterruptedException {
    Calls calls = connectToRead(0);
    Placement placement = calls.placement();
    terminal.print(Listings.shards(placement, Problems.outages(calls)));
    if (placement.getDeletedCount() > 0) {
      terminal.notice("shards " + placement.getDeletedList() + " are deleted; choose other ids");
    }
    if (placement.getUnexpectedCount() > 0) {
      terminal.warn(
          "hosts store replicas that the catalog does not expect; 'unexpected' lists them");
    }
  }

  @Command(description = "List the unfinished repairs of corrupt or lost data.")
  void repairs(@Mixin Group group) throws InterruptedException {
    terminal.print(
        Listings.repairs(
            connectToRead(group.id).survey().answered.values().stream()
                .map(Survey.Host::report)
                .toList()));
  }

  @Command(description = "Transfer a group's leadership.")
  void transfer(@Parameters(paramLabel = "MEMBER") long member, @Mixin Group group)
      throws InterruptedException {
    Calls calls = connect(group.id);
    if (meansHosts(calls, group)) {
      throw new IllegalArgumentException("this service has shards; name one with --group");
    }
    GroupReport report = calls.survey().group(group.id);
    if (report.getMembersList().stream()
        .noneMatch(each -> each.getId() == member && each.getVoter())) {
      throw new AdminException(
          "member "
              + member
              + " is not a voter of group "
              + report.getId()
              + "; 'members' lists them");
    }
    calls.transfer(group.id, member);
    terminal.done("member " + member + " leads group " + report.getId());
  }

  @Command(description = "Make a learner a voter, once it has caught up.")
  void promote(@Parameters(paramLabel = "ID") long id, @Mixin Group group)
      throws InterruptedException {
    boolean isNew = connect(group.id).promote(group.id, id);
    terminal.done(isNew ? "promoted member " + id : "member " + id + " votes already");
  }

  @Command(description = "Remove a member, or a drained host, for good.")
  void remove(@Parameters(paramLabel = "ID") long id, @Mixin Group group)
      throws InterruptedException, IOException {
    Calls calls = connect(group.id);
    boolean isHost = meansHosts(calls, group);
    String what =
        isHost
            ? "host " + id
            : "member " + id + " of group " + calls.survey().group(group.id).getId();
    terminal.confirm("removes " + what + " for good");
    if (isHost) {
      calls.onAny(id, stub -> stub.remove(target(0, id)));
    } else {
      calls.onLeader(group.id, stub -> stub.remove(target(group.id, id)));
    }
    terminal.done("removed " + what);
  }

  @Command(description = "Delete a shard and its data.")
  void delete(@Parameters(paramLabel = "SHARD") long shard)
      throws InterruptedException, IOException {
    Calls calls = connect(0);
    terminal.confirm("deletes shard " + shard + " and all its data, on every host");
    calls.onAny(0, stub -> stub.deleteShard(target(shard, 0)));
    terminal.done("deleted shard " + shard);
  }

  @Command(description = "Move one replica of a shard, and show the progress.")
  void move(
      @Parameters(paramLabel = "SHARD") long shard,
      @Option(
              names = "--from",
              required = true,
              paramLabel = "HOST",
              description = "The source; it may be down.")
          long from,
      @Option(names = "--to", required = true, paramLabel = "HOST", description = "The target.")
          long to)
      throws InterruptedException, IOException {
    Calls calls = connect(0);
    PlacementCommands.zoneWarningsOfMove(calls, shard, from, to).forEach(terminal::warn);
    terminal.confirm(
        "copies shard " + shard + " to host " + to + ", then deletes it on host " + from);
    calls.watch(
        from,
        stub -> stub.move(MoveRequest.newBuilder().setShard(shard).setFrom(from).setTo(to).build()),
        placement ->
            placement.getShardsList().stream()
                .filter(each -> each.getId() == shard)
                .forEach(terminal::progress));
    terminal.done("moved shard " + shard + " from host " + from + " to host " + to);
  }

  @Command(name = "cancel-move", description = "Take back a shard's move.")
  void cancelMove(@Parameters(paramLabel = "SHARD") long shard)
      throws InterruptedException, IOException {
    Calls calls = connect(0);
    terminal.confirm("deletes the copy of shard " + shard + " on the target of its move");
    calls.onAny(0, stub -> stub.cancelMove(target(shard, 0)));
    terminal.done("shard " + shard + " has no move in progress");
  }

  @Command(description = "Move all replicas off a host, and show the progress.")
  void drain(@Parameters(paramLabel = "HOST") long host) throws InterruptedException, IOException {
    Calls calls = connect(0);
    terminal.confirm(
        "copies the shards of host " + host + " to other hosts, then deletes them on it");
    calls.watch(
        host,
        stub -> stub.drain(target(0, host)),
        placement -> {
          List<ShardReport> left =
              placement.getShardsList().stream()
                  .filter(shard -> shard.getHostsList().contains(host))
                  .toList();
          terminal.progress("replicas left on host " + host, String.valueOf(left.size()));
          left.forEach(terminal::progress);
        });
    terminal.done("drained host " + host);
  }

  @Command(name = "cancel-drain", description = "Let a host take replicas again.")
  void cancelDrain(@Parameters(paramLabel = "HOST") long host) throws InterruptedException {
    connect(0).onAny(host, stub -> stub.cancelDrain(target(0, host)));
    terminal.done("host " + host + " takes replicas");
  }

  @Command(description = "Take a snapshot of each running replica, one at a time.")
  void snapshot(
      @Mixin Group group,
      @Option(names = "--host", paramLabel = "ID", description = "Only on this host.") long only)
      throws InterruptedException {
    Calls calls = connect(group.id);
    Table table = new Table("group", "host", "index");
    boolean isTaken = false;
    for (Survey.Host host : calls.survey().answered.values()) {
      for (GroupReport replica : host.report().getGroupsList()) {
        if ((only == 0 || only == host.report().getId()) && replica.getState().equals("RUNNING")) {
          table.add(
              replica.getId(),
              host.report().getId(),
              calls.onHost(host, stub -> stub.snapshot(target(replica.getId(), 0))).getIndex());
          isTaken = true;
        }
      }
    }
    if (!isTaken) {
      throw new AdminException(
          "no running replica matches --group and --host; 'members' lists them");
    }
    terminal.print(table);
  }

  @Command(
      name = "raise-level",
      description =
          "Raise each group's feature level. Older releases of Balsa cannot run it afterwards.")
  void raiseLevel(@Mixin Group group) throws InterruptedException, IOException {
    Calls calls = connect(group.id);
    terminal.confirm("raises the feature level, which rules out a rollback to an older release");
    new LevelRaise(calls, terminal).run();
  }

  @Command(
      name = "raise-version",
      description = "Raise the application version. Older code cannot run the service afterwards.")
  void raiseVersion(@Parameters(paramLabel = "VERSION") int version)
      throws InterruptedException, IOException {
    Calls calls = connect(0);
    terminal.confirm("raises the application version to " + version + ", which cannot be undone");
    // Migrations can take long.
    calls.watch(
        0,
        stub -> stub.raiseVersion(VersionRequest.newBuilder().setVersion(version).build()),
        placement ->
            placement.getShardsList().stream()
                .filter(shard -> shard.getApplicationVersion() < version)
                .filter(shard -> !shard.getProblem().isEmpty())
                .forEach(shard -> terminal.progress("shard " + shard.getId(), shard.getProblem())));
    terminal.done("the application version is " + version);
  }
}
