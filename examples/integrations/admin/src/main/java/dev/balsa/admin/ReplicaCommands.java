// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.CheckReport;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.HaltReport;
import dev.balsa.remote.proto.ReplicaCheck;
import dev.balsa.remote.proto.SkipRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The commands that compare replicas, and bring back one that is halted, failed or different. */
@NullMarked
final class ReplicaCommands {
  private ReplicaCommands() {}

  abstract static class Subcommand implements Callable<Integer> {
    @SuppressWarnings("NullAway.Init") // set by picocli
    @ParentCommand
    Tool tool;
  }

  abstract static class OnGroup extends Subcommand {
    @Mixin final Tool.Group group = new Tool.Group();

    /** The id of the only group, or of the one that was named. */
    long oneGroup(Survey survey) {
      if (group.id == 0 && survey.newest().getSharded()) {
        throw new IllegalArgumentException("this service has shards; name one with --group");
      }
      return survey.group(group.id).getId();
    }
  }

  @Command(name = "check", description = "Compare the replicas of each group, one group at a time.")
  static final class Check extends OnGroup {
    @Option(
        names = "--strict",
        description =
            "Exit with 4 also if only state() differs, and with 1 if a replica was not compared.")
    boolean isStrict;

    private int exitStatus(ReplicaCheck replica) {
      if (!replica.getOutcome().equals("NOT_COMPARED")) {
        return replica.getOutcome().equals("EQUAL") ? 0 : 4;
      }
      if (!isStrict) {
        return 0;
      }
      // Servers report this difference in no other way.
      return replica.getDetail().startsWith("state() differs") ? 4 : 1;
    }

    @Override
    public Integer call() throws InterruptedException {
      Calls calls = tool.connect(group.id);
      Table table = new Table("group", "index", "member", "outcome", "state", "sessions", "detail");
      int status = 0;
      for (long id : tool.deadShards(calls, group.id).keySet()) {
        tool.terminal.warn("group " + id + " was not checked: no replica runs; see 'status'");
        status = 1;
      }
      for (long id : calls.survey().replicas.keySet()) {
        CheckReport report;
        try {
          report = calls.onRunning(id, stub -> stub.check(Tool.target(id, 0)));
        } catch (AdminException e) {
          tool.terminal.warn("group " + id + " was not checked: " + e.getMessage());
          status = Math.max(status, 1);
          continue;
        }
        tool.terminal.progress("group " + id, report.getVerdict());
        for (ReplicaCheck replica : report.getReplicasList()) {
          table.add(
              id,
              report.getIndex(),
              replica.getMember(),
              replica.getOutcome(),
              replica.getStateHash(),
              replica.getSessionsHash(),
              replica.getDetail());
          status = Math.max(status, exitStatus(replica));
        }
      }
      tool.terminal.print(table);
      return status;
    }
  }

  @Command(name = "halted", description = "List the commands at which replicas are halted.")
  static final class Halted extends OnGroup {
    @Override
    public Integer call() throws InterruptedException {
      Calls calls = tool.connectToRead(group.id);
      Survey survey = calls.survey();
      Table table = new Table("group", "member", "index", "promised", "command", "failure");
      for (long id : survey.replicas.keySet()) {
        for (Map.Entry<Long, GroupReport> replica : survey.replicasOf(id).entrySet()) {
          if (replica.getValue().getHaltedIndex() == 0) {
            continue;
          }
          HaltReport halt = haltOf(calls, survey.host(replica.getKey()), id);
          if (halt.getIndex() > 0) {
            table.add(
                id,
                replica.getKey(),
                halt.getIndex(),
                halt.getPromised(),
                halt.getCommand(),
                halt.getFailure());
          }
        }
      }
      tool.terminal.print(table);
      return 0;
    }
  }

  private static HaltReport haltOf(Calls calls, Survey.Host host, long group)
      throws InterruptedException {
    try {
      return calls.onHost(host, stub -> stub.getHalted(Tool.target(group, 0)));
    } catch (AdminException e) {
      throw new AdminException(String.valueOf(e.getMessage())); // a read has no unknown outcome
    }
  }

  @Command(name = "skip", description = "Skip the command at which a group is halted, for good.")
  static final class Skip extends OnGroup {
    @Parameters(paramLabel = "INDEX", description = "As 'halted' shows it.")
    long index;

    @Option(
        names = "--without",
        split = ",",
        preprocessor = Syntax.Items.class,
        paramLabel = "MEMBER",
        description =
            "Members that are down or have applied the command. Their state may be replaced.")
    List<Long> without = new ArrayList<>();

    @Override
    public Integer call() throws InterruptedException, IOException {
      Calls calls = tool.connect(group.id);
      long id = oneGroup(calls.survey());
      Survey.Host host =
          calls.survey().replicasOf(id).entrySet().stream()
              .filter(
                  each ->
                      index > 0
                          && each.getValue().getHaltedIndex() == index
                          && !without.contains(each.getKey()))
              // During a recovery only its source can skip, which has the highest term.
              .max(Comparator.comparingLong(each -> each.getValue().getTerm()))
              .map(each -> calls.survey().host(each.getKey()))
              .orElseThrow(
                  () ->
                      new AdminException(
                          "no replica of group %s that answers is halted at index %s; 'halted' lists those that are"
                              .formatted(id, index)));
      tool.terminal.confirm(
          "skips %s at index %s of group %s for good%s"
              .formatted(
                  Table.escape(haltOf(calls, host, id).getCommand()),
                  index,
                  id,
                  without.isEmpty()
                      ? ""
                      : "; if one of members "
                          + without
                          + " has applied it, its state is replaced, and answers that it gave may be contradicted"));
      SkipRequest request =
          SkipRequest.newBuilder().setGroup(id).setIndex(index).addAllWithout(without).build();
      calls.onHost(host, stub -> stub.skip(request));
      tool.terminal.done("skipped index " + index + " of group " + id);
      return 0;
    }
  }

  @Command(
      name = "replace",
      description = "Replace one replica's state by the leader's, and keep its files.")
  static final class Replace extends OnGroup {
    @Parameters(paramLabel = "MEMBER")
    long member;

    @Option(
        names = "--from-odd-leader",
        description = "Copy the state that a check has named as odd, and make its member lead.")
    boolean isOddStateRight;

    @Override
    public Integer call() throws InterruptedException, IOException {
      Calls calls = tool.connect(group.id);
      long id = oneGroup(calls.survey());
      Survey.Host host = calls.survey().host(member);
      GroupReport report = calls.survey().group(id);
      GroupReport leader = calls.survey().replicasOf(id).get(report.getLeader());
      // The copy would spread the state that a check has found to be the odd one.
      if (!isOddStateRight && report.getLeader() != member && leader != null && leader.getOdd()) {
        throw new AdminException(
            "member %s leads group %s, and its state differs from the majority; replace that member, or pass --from-odd-leader if its state is the right one"
                .formatted(report.getLeader(), id));
      }
      long source = isOddStateRight ? oddSource(calls.survey(), id) : 0;
      tool.terminal.confirm(
          "replaces the state of member %s of group %s by %s, and keeps its files"
              .formatted(
                  member, id, source == 0 ? "the leader's" : "that of odd member " + source));
      if (source != 0) {
        // Until it is chosen in this way, an odd member supplies nothing and gives up leadership.
        Survey.Host odd = calls.survey().host(source);
        calls.onHost(odd, stub -> stub.transferLeadership(Tool.target(id, source)));
        calls.transfer(id, source);
      }
      calls.onHost(host, stub -> stub.replaceState(Tool.target(id, member)));
      GroupReport replica = calls.refresh().replicasOf(id).get(member);
      while (replica != null && isBeingReplaced(replica)) {
        tool.terminal.progress("member " + member, "waiting for the leader's state");
        Thread.sleep(250);
        replica = calls.refresh().replicasOf(id).get(member);
      }
      if (replica != null && replica.getHaltedIndex() > 0) {
        replica = calls.refresh().replicasOf(id).get(member); // the halt ends just after the fetch
      }
      if (replica == null || !replica.getState().equals("RUNNING")) {
        throw new AdminException(
            "member " + member + " does not run; its state is replaced when it starts again",
            true,
            false);
      }
      tool.terminal.done("replaced the state of member " + member + " of group " + id);
      return 0;
    }

    /** The leader if it is odd, or else the only odd member but the replaced one; 0 if none. */
    private long oddSource(Survey survey, long id) {
      List<Long> odd =
          survey.replicasOf(id).entrySet().stream()
              .filter(each -> each.getValue().getOdd() && each.getKey() != member)
              .map(Map.Entry::getKey)
              .toList();
      long leader = survey.group(id).getLeader();
      if (odd.size() > 1 && !odd.contains(leader)) {
        throw new AdminException(
            "members %s are odd; replace those whose state is wrong first, and check again"
                .formatted(odd));
      }
      return odd.contains(leader) ? leader : odd.stream().findFirst().orElse(0L);
    }

    /** A halted replica stays {@code FAILED} until it has the new state. */
    private static boolean isBeingReplaced(GroupReport replica) {
      return replica.getRestoring()
          && (replica.getState().equals("RUNNING") || replica.getHaltedIndex() > 0);
    }
  }

  @Command(name = "restart", description = "Start a shard's failed replica again.")
  static final class Restart extends Subcommand {
    @Parameters(paramLabel = "SHARD")
    long shard;

    @Option(
        names = "--host",
        required = true,
        paramLabel = "ID",
        description = "The replica's host.")
    long host;

    @Override
    public Integer call() throws InterruptedException {
      Calls calls = tool.connect(0); // the shard may run nowhere
      calls.onHost(
          calls.survey().host(host), stub -> stub.restartReplica(Tool.target(shard, host)));
      tool.terminal.done("the replica of shard " + shard + " on host " + host + " has started");
      return 0;
    }
  }
}
