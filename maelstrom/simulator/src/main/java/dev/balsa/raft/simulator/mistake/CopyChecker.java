// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.trace.TraceEvent;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * A copy of a directory harms its original only after it has voted or acknowledged, and a peer that
 * has seen the original do so refuses the copy. An older copy that no peer can detect does take
 * part; this checker knows the foundings in which one has, and only those are excused.
 */
@NullMarked
final class CopyChecker {
  private record Seat(long member, Founding founding) {}

  /** What one run has promised, and been promised. */
  private static final class Promises {
    final Set<Founding> made = new LinkedHashSet<>();

    /** By incarnation: the latest run whose vote or acknowledgement has arrived. */
    final Map<Long, Integer> received = new TreeMap<>();

    boolean isLetIn;
  }

  private final Fleet fleet;
  private final Map<Seat, Long> counts = new LinkedHashMap<>();
  private final Map<Integer, Promises> runs = new TreeMap<>();

  /** By founding: the members for which an older copy has voted or acknowledged. */
  private final Map<Founding, Set<Long>> rolledBack = new LinkedHashMap<>();

  private boolean isForked;

  CopyChecker(Fleet fleet) {
    this.fleet = fleet;
  }

  private Promises of(Journals run) {
    return runs.computeIfAbsent(run.number, number -> new Promises());
  }

  void onTrace(Replica replica, TraceEvent event) {
    if (event instanceof TraceEvent.Sent sent && replica.run.site.isAtHome()) {
      onSent(replica, sent.message());
    } else if (event instanceof TraceEvent.Received received && isPromise(received.message())) {
      onPromiseReceived(replica.run, received.message());
    } else if (event instanceof TraceEvent.Resumed) {
      // From here on it answers for all copies, so nothing that it loses is excused.
      TrackedVolume volume = replica.run.volume;
      volume.promises.put(
          replica.founding(),
          counts.getOrDefault(new Seat(volume.member(), replica.founding()), 0L));
      volume.runs.addAll(runs.keySet());
    } else if (event instanceof TraceEvent.Configured now && replica.view.isLeader()) {
      onConfigured(replica.view.membership(), now.membership());
    }
  }

  /** A leader that binds a member's id anew outdates all its earlier directories. */
  private void onConfigured(Membership before, Membership next) {
    for (Member member : before.members()) {
      if (next.contains(member.id())
          && !member.memberId().matches(next.member(member.id()).memberId())) {
        counts.merge(new Seat(member.id(), next.founding()), 1L, Long::sum);
      }
    }
  }

  private static boolean isPromise(Message message) {
    return (message instanceof RequestVoteResponse vote && vote.granted() && !vote.preVote())
        || (message instanceof AppendEntriesResponse answer && !answer.rejected())
        || message instanceof HeartbeatResponse
        || message instanceof AppendEntries
        || message instanceof Heartbeat;
  }

  private void onSent(Replica replica, Message message) {
    boolean isBinding =
        isPromise(message)
            || (message instanceof RequestVote request && !request.preVote())
            || message instanceof ReadIndex;
    Founding founding = replica.founding();
    if (founding.isNone() && replica.cause != null) {
      founding = replica.cause.route().founding();
    }
    if (isBinding && !founding.isNone()) {
      of(replica.run).made.add(founding);
      if (of(replica.run).isLetIn) {
        count(replica.run.volume, founding);
      }
    }
  }

  /** Until a peer has let it in, nothing that a run says has left it. */
  void onLetIn(Journals run) {
    of(run).isLetIn = true;
    of(run).made.forEach(founding -> count(run.volume, founding));
  }

  private void count(TrackedVolume volume, Founding founding) {
    if (isOutdated(volume, founding)) {
      volume.hasPromisedWhileOutdated = true;
      rolledBack.computeIfAbsent(founding, any -> new TreeSet<>()).add(volume.member());
      fleet.marks().on(Situation.OLDER_COPY_VOTES);
      fleet.trace().note("undetected", volume.member(), volume.toString());
    }
    volume.promises.put(founding, counts.merge(new Seat(volume.member(), founding), 1L, Long::sum));
  }

  private boolean isOutdated(TrackedVolume volume, Founding founding) {
    Long own = volume.promises.get(founding);
    return own != null && own < counts.getOrDefault(new Seat(volume.member(), founding), 0L);
  }

  /** Whether another directory has made a promise for this member that this one lacks. */
  boolean isOutdated(TrackedVolume volume) {
    return volume.promises.keySet().stream().anyMatch(founding -> isOutdated(volume, founding));
  }

  private void onPromiseReceived(Journals receiver, Message message) {
    Journals sender = fleet.member(message.from()).program();
    long incarnation = message.route().from().incarnation();
    if (sender == null || sender.volume.incarnation() != incarnation) {
      return;
    }
    Integer before = of(receiver).received.put(incarnation, sender.number);
    if (before != null && !sender.volume.runs.contains(before)) {
      fleet.violated(
          Property.IDENTITY,
          receiver.volume
              + " has seen another copy of "
              + sender.volume
              + " take part, and accepts "
              + message);
    }
  }

  /** This volume is treated as out of date. */
  void onHarm(TrackedVolume volume, String what) {
    boolean isOriginal =
        fleet.foundings.isReal(volume.foundings.getOrDefault(Observed.GROUP, Founding.NONE))
            && !volume.isCorrupt
            && !volume.hasPromisedWhileOutdated
            && !isOutdated(volume);
    if (isOriginal) {
      violatedUnlessForked(
          volume.foundings.values(),
          Property.IDENTITY,
          volume + " has all that its member has promised, and " + what);
    }
  }

  /** For how many members an older copy has voted or acknowledged. */
  long rolledBackMembers() {
    return rolledBack.values().stream().flatMap(Set::stream).distinct().count();
  }

  boolean isRolledBack(Founding founding) {
    return rolledBack.containsKey(founding);
  }

  /** Whether a safety property has been excused. */
  boolean isForked() {
    return isForked;
  }

  /** Reports a violation, unless an undetected older copy has taken part in such a founding. */
  void violatedUnlessForked(Collection<Founding> foundings, Property property, String detail) {
    if (foundings.stream().anyMatch(this::isRolledBack)) {
      isForked = true;
      fleet.marks().on(Excuse.COPY_LOSES_WRITES);
      fleet.trace().note("excused", 0, property + ": " + detail.lines().findFirst().orElse(""));
    } else {
      fleet.violated(property, detail);
    }
  }
}
