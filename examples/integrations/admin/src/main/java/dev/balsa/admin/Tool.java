// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.ShardReport;
import dev.balsa.remote.proto.Target;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** What all commands share: the global options, the terminal, and the way to reach a service. */
@NullMarked
abstract class Tool {
  @Mixin final Endpoints endpoints = new Endpoints();

  @Mixin final Terminal terminal;

  @Option(
      names = {"-t", "--timeout"},
      paramLabel = "DURATION",
      scope = ScopeType.INHERIT,
      description =
          "How long to wait for a call, and to retry it, such as 10s or 2m; 30s by default. A running move, resize, drain, rebalance, check, replacement, recovery, copy, backup or restore has no limit.")
  Duration timeout = Duration.ofSeconds(30);

  /** The option of the commands that can concern one group. */
  static final class Group {
    @Option(
        names = {"-g", "--group"},
        converter = Syntax.GroupId.class,
        paramLabel = "ID",
        description = "A group, a shard or 'catalog'. Not needed if the service has only one.")
    long id;
  }

  Tool(Terminal terminal) {
    this.terminal = terminal;
  }

  /** For a command that changes the service. */
  Calls connect(long group) throws InterruptedException {
    Calls calls = connectToRead(group);
    CopyCheck.requireOneProcessPerMember(endpoints, calls.survey(), group);
    return calls;
  }

  Calls connectToRead(long group) throws InterruptedException {
    Calls calls = survey(group);
    if (group != 0) {
      calls.survey().replicasOf(group); // refuses a group that runs nowhere
    }
    return calls;
  }

  Calls survey(long group) throws InterruptedException {
    return survey(group, /* isTolerant= */ false);
  }

  void requireTimeout() {
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException(
          "--timeout must be more than 0, but is " + timeout.toSeconds() + "s");
    }
  }

  Calls survey(long group, boolean isTolerant) throws InterruptedException {
    requireTimeout();
    Survey survey = new Survey(endpoints, group, timeout, isTolerant);
    survey
        .silent()
        .forEach(
            host ->
                terminal.warn(
                    "host " + host.getId() + " does not answer: " + survey.whySilent(host)));
    return new Calls(endpoints, survey, timeout);
  }

  /** The shards for which no running replica names any member, each with its hosts. */
  Map<Long, Set<Long>> deadShards(Calls calls, long group) throws InterruptedException {
    Survey survey = calls.survey();
    LongPredicate runs =
        id -> survey.replicas.containsKey(id) && survey.group(id).getMembersCount() > 0;
    Map<Long, Set<Long>> dead = new TreeMap<>();
    survey.answered.forEach(
        (id, host) ->
            host.report()
                .getShardProblemsMap()
                .keySet()
                .forEach(shard -> dead.computeIfAbsent(shard, any -> new TreeSet<>()).add(id)));
    if (survey.newest().getSharded() && (group == 0 || !runs.test(group))) {
      try {
        for (ShardReport shard :
            calls.placementOn(group == 0 ? survey.leader(0) : survey.any(0, 0)).getShardsList()) {
          dead.put(shard.getId(), new TreeSet<>(shard.getHostsList()));
        }
      } catch (AdminException e) {
        terminal.warn("shards whose hosts are all down are not listed: " + e.getMessage());
      }
    }
    dead.keySet().removeIf(id -> runs.test(id) || (group != 0 && id != group));
    if (group != 0 && dead.isEmpty()) {
      survey.replicasOf(group); // refuses a group that does not exist
    }
    return dead;
  }

  static Target target(long group, long member) {
    return Target.newBuilder().setGroup(group).setMember(member).build();
  }

  static boolean meansHosts(Calls calls, Group group) {
    return group.id == 0 && calls.survey().newest().getSharded();
  }
}
