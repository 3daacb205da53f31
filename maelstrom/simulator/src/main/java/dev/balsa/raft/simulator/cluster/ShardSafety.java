// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.trace.TraceEvent;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The safety properties of one group that is created and deleted at run time. They hold across
 * crashes, stops, deletions and readmissions of its replicas.
 */
@NullMarked
final class ShardSafety {
  private record Ballot(MemberId voter, long term) {}

  private record Execution(long command, long count, long digest) {}

  private final Verdict verdict;
  private final long group;
  private final Map<Long, Long> leaders = new LinkedHashMap<>();
  private final Map<Ballot, Long> votes = new LinkedHashMap<>();
  private final TreeMap<Long, Execution> executions = new TreeMap<>();
  private final Map<Long, Runnable> repeated = new TreeMap<>();
  private final Set<Long> applied = new TreeSet<>();
  private long lastCommand;
  private long commitIndex;

  ShardSafety(Verdict verdict, long group) {
    this.verdict = verdict;
    this.group = group;
  }

  /** Notes a violation in this group unless the condition holds. */
  void require(boolean holds, Property property, String otherwise) {
    if (!holds) {
      verdict.violated(property, "group " + group + ": " + otherwise);
    }
  }

  /** Records a fact that must never change; returns whether it agrees with the earlier one. */
  private static <K> boolean agrees(Map<K, Long> facts, K key, long value) {
    return facts.computeIfAbsent(key, any -> value) == value;
  }

  void onTrace(long member, TraceEvent event) {
    if (event instanceof TraceEvent.RoleChanged now && now.role() == RoleType.LEADER) {
      require(
          agrees(leaders, now.term(), member),
          Property.ELECTION_SAFETY,
          "two leaders in term " + now.term());
    } else if (event instanceof TraceEvent.Committed now) {
      commitIndex = Math.max(commitIndex, now.index());
    }
  }

  void onSend(Message message) {
    if (message instanceof RequestVoteResponse vote && vote.granted() && !vote.preVote()) {
      require(
          agrees(votes, new Ballot(vote.route().from(), vote.term()), vote.to()),
          Property.ONE_VOTE_PER_TERM,
          "m" + vote.from() + " votes twice in term " + vote.term());
    }
  }

  /** The highest index that any replica has known to be committed. */
  long commitIndex() {
    return commitIndex;
  }

  /** A new command, which may run once. */
  long newCommand() {
    return ++lastCommand;
  }

  /** A new command that is sent in several calls; {@code onApplied} checks each time it runs. */
  long newCommand(Runnable onApplied) {
    repeated.put(++lastCommand, onApplied);
    return lastCommand;
  }

  /** A replica has applied this command as the {@code count}-th, with this digest of them all. */
  void onApplied(long index, long command, long count, long digest) {
    Execution now = new Execution(command, count, digest);
    Execution first = executions.putIfAbsent(index, now);
    if (first != null) {
      require(first.equals(now), Property.STATE_MACHINE_SAFETY, "replicas differ at an index");
      return;
    }
    require(
        count == executions.size() && index == executions.lastKey(),
        Property.STATE_MACHINE_SAFETY,
        "a replica runs a command that another has skipped");
    Runnable check = repeated.get(command);
    if (check != null) {
      check.run();
    } else {
      require(applied.add(command), Property.OUTCOMES, "command " + command + " is applied twice");
    }
  }

  /** A client was told that its command ran at this index, with this result. */
  void requireApplied(long command, long index, long count) {
    Execution found = executions.get(index);
    require(
        found != null && found.command == command && found.count == count,
        Property.OUTCOMES,
        "a proposal got another's result");
  }

  /** 0 if no command has run up to there. */
  long lastCommandIndexUpTo(long index) {
    return Objects.requireNonNullElse(executions.floorKey(index), 0L);
  }

  /** All commands, in the order in which they ran. */
  List<Long> commands() {
    return executions.values().stream().map(Execution::command).toList();
  }
}
