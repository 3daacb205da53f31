// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.client.Rejection;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.service.FileImage;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import dev.balsa.raft.simulator.service.StateComparison;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Checks one shard's results, states and time. The log gives the order of the operations, so
 * linearizability needs no search: the model runs in that order, and no operation may take effect
 * before one that ended before it began.
 */
@NullMarked
final class ShardChecker<S, I, R> {

  /**
   * Where a replica is in the log, with the time and application version that its machine sees.
   *
   * @param deadline the machine's next one as of the last batch
   */
  record Position(
      long host, long index, boolean isTimed, long millis, int version, long deadline) {}

  private record Logged(int hash, Position first) {}

  /** The second byte of a state check's entry, after the format version. */
  private static final byte STATE_CHECK_KIND = 13;

  /** The highest index that a reply has reflected. */
  long seenIndex;

  /**
   * A host whose replica the shard has left behind, or 0. It may replay its own history, but its
   * replies are checked.
   */
  long outdatedHost;

  /** No restore or recovery may drop the entries up to here. */
  private long keptIndex;

  /** Whether restored replicas may have different entries after {@link #keptIndex}. */
  private boolean mayFork;

  private boolean isRestored;

  /** The checkpoints of databases that the newer release has opened. */
  final List<FileImage> upgradedCheckpoints = new ArrayList<>();

  private final Deployment<R> world;
  private final long shard;
  private final Specification<S, I> specification;
  private final Model<S, I, Object> model;
  private final NavigableMap<Long, Logged> log = new TreeMap<>();
  private final StateComparison states = new StateComparison();

  /** By the model's key, its state after each index. */
  private final Map<Object, NavigableMap<Long, S>> parts = new LinkedHashMap<>();

  private long latestMillis;

  /** The hashes of the entries that a restore of the live shard has given up, by index. */
  private final NavigableMap<Long, Integer> replaced = new TreeMap<>();

  /** The indexes of that history are above the first and below the second. */
  private long replacedAfter;

  private long replacedBefore;

  ShardChecker(Deployment<R> world, long shard, Specification<S, I> specification) {
    this.world = world;
    this.shard = shard;
    this.specification = specification;
    this.model = specification.model();
  }

  long lastEntryUpTo(long index) {
    Long given = index < replacedBefore ? replaced.floorKey(index) : null;
    return given != null ? given : Objects.requireNonNullElse(log.floorKey(index), 0L);
  }

  /** The last entry that every replica must reach. A restore may have dropped later ones. */
  long lastKeptEntry() {
    return mayFork ? keptIndex : lastEntryUpTo(Long.MAX_VALUE);
  }

  /** Some replicas have been restored to this index, and others to a later one. */
  void onRestoredTo(long index) {
    keep(index);
    isRestored = true;
    mayFork = lastEntryUpTo(Long.MAX_VALUE) > index;
    if (mayFork) {
      world.marks().on(Excuse.HISTORY_REWRITTEN);
    }
  }

  /** A host that is left has applied this index. */
  void keep(long index) {
    keptIndex = Math.max(keptIndex, index);
  }

  /**
   * A recovery continues from a replica that knows this index to be committed. It applies the rest
   * of its log anew.
   */
  void onRecoveredFrom(long index) {
    log.tailMap(index, false).clear();
    parts.values().forEach(part -> part.tailMap(index, false).clear());
    // A key that the source lacks runs again.
    world.calls.stream()
        .filter(call -> call.shard == shard && call.index > index)
        .forEach(call -> call.index = 0);
    states.forgetAfter(index);
    seenIndex = Math.min(seenIndex, lastEntryUpTo(index));
    latestMillis = log.isEmpty() ? 0 : log.lastEntry().getValue().first().millis();
  }

  /**
   * A backup of this index replaces a live founding, whose replicas may still replay their logs.
   */
  void onReplacing(long index, Founding old) {
    log.tailMap(index, false).forEach((at, entry) -> replaced.put(at, entry.hash()));
    replacedAfter = index;
    replacedBefore = (Founding.generationOf(Math.max(index, old.index())) + 1) << 46;
  }

  private boolean isOutdated(Position at) {
    return at.host() == outdatedHost && Founding.generationOf(at.index()) == 0;
  }

  void requireKept() {
    if (lastEntryUpTo(keptIndex) < keptIndex) {
      world.violated(
          Property.LAST_COPY,
          "shard " + shard + " was recovered without index " + keptIndex + ", which a host had");
    }
  }

  void onEntry(Position at, long previous, byte[] entry, Applied<R> result) {
    if (isOutdated(at)) {
      world.marks().on(Excuse.OUTDATED_REPLAY);
      return;
    }
    if (isRestored && entry[1] == STATE_CHECK_KIND) {
      // A former replica may log one before it learns that the shard has moved. It changes no
      // state, so it is not the shard's history, and a later command may have its index.
      world.marks().on(Excuse.RESTORED_STATE_CHECK);
      return;
    }
    int hash = Arrays.hashCode(entry);
    if (at.index() > replacedAfter && at.index() < replacedBefore) {
      world.marks().on(Excuse.REPLACED_REPLAY);
      if (replaced.computeIfAbsent(at.index(), any -> hash) != hash) {
        violated(
            Property.STATE_MACHINE_SAFETY,
            at,
            "another replica of the replaced shard applied a different entry");
      }
      return;
    }
    if (at.index() > lastEntryUpTo(Long.MAX_VALUE)) {
      log.put(at.index(), new Logged(hash, at));
      checkTime(at);
    }
    Logged known = log.get(at.index());
    if (known == null
        || known.hash() != hash
        || lastEntryUpTo(previous) != lastEntryUpTo(at.index() - 1)) {
      violated(
          Property.STATE_MACHINE_SAFETY,
          at,
          "another replica applied different entries after index " + previous);
    } else if (at.version() != known.first().version()) {
      violated(
          Property.STATE_MACHINE_SAFETY,
          at,
          "the version is " + at.version() + ", unlike at " + known.first());
    } else if (at.isTimed() && known.first().isTimed() && at.millis() != known.first().millis()) {
      violated(
          Property.STATE_MACHINE_SAFETY,
          at,
          "the time is " + at.millis() + ", unlike at " + known.first());
    }
    ClientCall call = ClientCall.of(entry, world.calls);
    if (call != null && !result.isDuplicate()) {
      try {
        onExecuted(call, at, result.value());
      } catch (RejectedException e) {
        // Otherwise the session table did not run it, or repeats an earlier rejection.
        Rejection rejection = Rejection.of(e);
        if (rejection != null && result.index() == at.index()) {
          onExecuted(call, at, rejection);
        }
      }
    }
  }

  private void checkTime(Position at) {
    if (at.isTimed() && at.millis() < latestMillis) {
      violated(
          Property.MONOTONICITY,
          at,
          "the time goes back by " + (latestMillis - at.millis()) + " ms");
    }
    checkNotAhead(at);
    latestMillis = Math.max(latestMillis, at.millis());
  }

  private void checkNotAhead(Position at) {
    if (at.millis() > world.trueMillis() + world.toleranceMillis()) {
      violated(
          Property.INVARIANT,
          at,
          "the time is " + (at.millis() - world.trueMillis()) + " ms ahead");
    }
  }

  private void onExecuted(ClientCall call, Position at, Object result) {
    if (call.index != 0 && call.index != at.index()) {
      violated(Property.SESSIONS, at, "the command of index " + call.index + " runs again");
    }
    call.index = at.index();
    checkNotRefused(call);
    if (at.isTimed()
        && at.version() > world.untimedVersion
        && at.millis() < call.startMillis - world.toleranceMillis()) {
      if (call.mayTimeLag || world.mayTimeLag) {
        world.marks().on(Excuse.TIME_LAGS);
      } else {
        violated(
            Property.INVARIANT,
            at,
            "the time is " + (call.startMillis - at.millis()) + " ms behind");
      }
    }
    step(call, at, result, true);
  }

  void checkNotRefused(ClientCall call) {
    if (call.index != 0 && call.possibleAttempts == 0) {
      world.violated(
          Property.OUTCOMES,
          "shard "
              + shard
              + ": every attempt of "
              + call.key
              + " was refused, but it ran at index "
              + call.index);
    }
  }

  /** Whether rejections are compared with the model. Otherwise the model does not see them. */
  boolean checksRejections() {
    return specification.predictsRejections();
  }

  /** A client got this value or rejection as the result of the entry at {@code index}. */
  void onAcknowledged(ClientCall call, long index, Object result) {
    Logged entry = log.get(call.index);
    if (mayFork && index > keptIndex) {
      world.marks().on(Excuse.HISTORY_REWRITTEN);
      return;
    }
    if (entry == null || call.index != index) {
      world.violated(
          Property.OUTCOMES,
          "shard "
              + shard
              + ": a client got "
              + result
              + " at index "
              + index
              + ", but its command ran at index "
              + call.index);
    } else {
      onReply(call, entry.first(), result, true);
    }
  }

  void onReply(ClientCall call, Position at, Object result, boolean isWrite) {
    // A recovery during the call may have dropped what had been seen.
    if (at.index() < lastEntryUpTo(call.seenIndex)) {
      violated(
          Property.LINEARIZABILITY,
          at,
          "a reply is stale: a client had seen index " + call.seenIndex + " before the call");
    }
    seenIndex = Math.max(seenIndex, at.index());
    if (!isWrite) {
      checkNotAhead(at); // it may be behind on a member that cannot reach a majority of the clocks
    }
    step(call, at, result, isWrite);
  }

  private void step(ClientCall call, Position at, Object result, boolean isWrite) {
    if (result instanceof Rejection && !checksRejections()) {
      return;
    }
    I input = specification.input(call.command, at.millis(), at.version());
    NavigableMap<Long, S> part = parts.computeIfAbsent(model.key(input), key -> new TreeMap<>());
    Map.Entry<Long, S> last = part.floorEntry(isWrite ? at.index() - 1 : at.index());
    S before = last == null ? model.initial() : last.getValue();
    Model.Step<S, Object> step = model.step(before, input);
    if (!isWrite && at.millis() >= at.deadline() && !model.accepts(input, step.output(), result)) {
      // The time of a read can pass a deadline before the entry that runs onTime is applied.
      world.marks().on(Excuse.READ_PAST_DEADLINE);
      input = specification.input(call.command, at.deadline() - 1, at.version());
      step = model.step(before, input);
    }
    if (!model.accepts(input, step.output(), result)) {
      violated(
          Property.MODEL,
          at,
          "%s returned %s, but the model returns %s in state %s"
              .formatted(input, result, step.output(), before));
    }
    if (isWrite) {
      part.put(at.index(), step.state());
    }
  }

  void onState(Position at, ObservedStateMachine<?> machine, String format, String text) {
    if (isOutdated(at)) {
      world.marks().on(Excuse.OUTDATED_REPLAY);
      return;
    }
    states
        .compare(machine, "host " + at.host(), format, null, text)
        .ifPresent(how -> violated(Property.STATE_MACHINE_SAFETY, at, how));
  }

  void violated(Property property, Position at, String detail) {
    if (mayFork && at.index() >= keptIndex) {
      world.marks().on(Excuse.HISTORY_REWRITTEN);
      return;
    }
    world.violated(
        property,
        "shard %s on host %s at index %s: %s".formatted(shard, at.host(), at.index(), detail));
  }
}
