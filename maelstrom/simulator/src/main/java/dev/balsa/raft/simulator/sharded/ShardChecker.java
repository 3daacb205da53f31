// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.check.MemberLog;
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
import org.jspecify.annotations.Nullable;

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

  static final long NO_RESTORE = -1;

  /** The second byte of a state check's entry, after the format version. */
  private static final byte STATE_CHECK_KIND = 13;

  /** The highest index that a reply has reflected. */
  long seenIndex;

  /**
   * A host whose replica the shard has left behind, or 0. It may replay its own history, but its
   * replies are checked.
   */
  long outdatedHost;

  /** How often a recovery or a restore has taken its history back. */
  long rewinds;

  /** The index of the backup that is replacing it, or {@link #NO_RESTORE}. */
  long restoringTo = NO_RESTORE;

  final TimeChecker time;

  /** No restore or recovery may drop the entries up to here. */
  private long keptIndex;

  /** Whether restored replicas may have different entries after {@link #keptIndex}. */
  private boolean mayFork;

  private boolean isRestored;
  private boolean isCopying;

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

  private final Forks forks = new Forks();

  ShardChecker(Deployment<R> world, long shard, Specification<S, I> specification) {
    this.world = world;
    this.shard = shard;
    this.specification = specification;
    this.model = specification.model();
    this.time = new TimeChecker(world);
  }

  long lastEntryUpTo(long index) {
    return Objects.requireNonNullElse(log.floorKey(index), 0L);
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
   * A recovery continues from this host's log, which is committed up to {@code commit}. Only the
   * entries that it lacks are given up: the others must take effect as they did before.
   */
  void onRecovering(long host, MemberLog kept, long commit, Founding next) {
    long shared = isRestored ? lastBeforeFork(kept, commit) : commit;
    while (shared < kept.lastIndex() && isInHistory(kept.entry(shared + 1))) {
      shared++;
    }
    fork(shared, next.index(), host);
    // The rest of its log takes effect too, although a client may have seen it overwritten.
    for (long index = shared + 1; index <= kept.lastIndex(); index++) {
      ClientCall call = ClientCall.of(kept.entry(index).data(), world.calls);
      if (call != null) {
        call.possibleAttempts++;
      }
    }
  }

  /**
   * A majority on older disks can commit commands at indexes where this log has committed only
   * no-ops and configurations. No machine sees those, so the fork has not shown in {@link #log}.
   */
  private long lastBeforeFork(MemberLog kept, long commit) {
    long last = Math.min(commit, kept.lastIndex());
    for (long index = Math.max(keptIndex + 1, kept.firstIndex()); index <= last; index++) {
      if (kept.entry(index).type() != EntryType.NORMAL && log.containsKey(index)) {
        return index - 1;
      }
    }
    return commit;
  }

  private boolean isInHistory(Entry entry) {
    Logged known = log.get(entry.index());
    return known == null
        ? entry.type() != EntryType.NORMAL
        : known.hash() == Arrays.hashCode(entry.data());
  }

  /**
   * A replica has this index. A restore shows by its new generation; the old one serves till then.
   */
  void onReached(long index) {
    if (restoringTo != NO_RESTORE && Founding.generationOf(index) > forks.generation()) {
      if (isCopying && seenIndex > 0) {
        world.violated(Property.DURABILITY, "shard " + shard + " is copied again after it served");
      }
      fork(restoringTo, index, 0);
    }
  }

  /** This new shard continues the history of another from this index. */
  @SuppressWarnings("unchecked") // all shards have one model
  void beginCopy(ShardChecker<?, ?, ?> from, long index) {
    log.putAll(from.log.headMap(index, true));
    from.parts.forEach(
        (key, part) -> parts.put(key, new TreeMap<>((Map<Long, S>) part.headMap(index, true))));
    time.inherit(from.time);
    restoringTo = index;
    isCopying = true;
  }

  void endCopy() {
    restoringTo = NO_RESTORE;
    isCopying = false;
  }

  private void fork(long shared, long nextIndex, long host) {
    rewindTo(shared);
    forks.add(lastEntryUpTo(shared), nextIndex, host);
  }

  /** Gives up the entries after this index. */
  void rewindTo(long index) {
    rewinds++;
    log.tailMap(index, false).clear();
    parts.values().forEach(part -> part.tailMap(index, false).clear());
    for (ClientCall call : world.calls) {
      if (call.shard == shard) {
        call.rewindTo(index);
      }
    }
    states.forgetAfter(index);
    seenIndex = Math.min(seenIndex, lastEntryUpTo(index));
    latestMillis = log.isEmpty() ? 0 : log.lastEntry().getValue().first().millis();
  }

  /** Whether a recovery or a restore has given up this index, so that its entry is forgotten. */
  boolean isAbandoned(long index) {
    return forks.isAbandoned(index);
  }

  /** A new replica has none of its host's former history, so all that it applies is checked. */
  void onStartedEmpty(long host) {
    if (host == outdatedHost) {
      outdatedHost = 0;
    }
  }

  /** Whether the replica may be in a history that the shard has left. */
  private boolean isOutdated(Position at) {
    return (at.host() == outdatedHost && Founding.generationOf(at.index()) == 0)
        || forks.isOutdated(at.host(), at.index());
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
    checkNotAhead(at, null);
    latestMillis = Math.max(latestMillis, at.millis());
  }

  private void checkNotAhead(Position at, @Nullable Server<?> reader) {
    time.checkNotAhead(at.millis(), reader).ifPresent(how -> violated(Property.INVARIANT, at, how));
  }

  private void onExecuted(ClientCall call, Position at, Object result) {
    if (call.index != 0 && call.index != at.index()) {
      violated(Property.SESSIONS, at, "the command of index " + call.index + " runs again");
    }
    call.index = at.index();
    checkNotRefused(call);
    if (at.isTimed() && at.version() > world.untimedVersion) {
      time.checkNotBehind(at.millis(), call)
          .ifPresent(how -> violated(Property.INVARIANT, at, how));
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
    if (at.index() < lastEntryUpTo(call.seenIndex)) {
      violated(
          Property.LINEARIZABILITY,
          at,
          "a reply is stale: a client had seen index " + call.seenIndex + " before the call");
    }
    seenIndex = Math.max(seenIndex, at.index());
    if (!isWrite) {
      // It may be behind on a member that cannot reach a majority of the clocks.
      checkNotAhead(at, world.member(at.host()));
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
