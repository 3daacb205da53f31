// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Which situations a run has brought about, each with a name: a message of every kind in every role
 * and of an older, the same and a newer term, every change of role, refusal, reason to drop a
 * message, and crash. A situation that no seed brings about is a blind spot of the faults; those
 * that the rules exclude are not among {@link #all}, and none of them may come about. Nor are a few
 * that are possible, but too rare to expect.
 *
 * <p>Told from the trace of the core, so that the core has no switch for it.
 */
public final class Marks {
  /** Added to the marks of a run whose history could not be checked within the budget. */
  public static final String UNDECIDED = "the search for a linearization is undecided";

  /** Added to the marks of a run that has had what its faults are for, whoever has led. */
  public static final String ON_TARGET = "the run had the faults that it is for";

  /** Precedes a fault kind that was enabled in a run and did not take effect. */
  public static final String NO_EFFECT = "no effect: ";

  /** Precedes a fault kind that took effect in a run, and a feature that was on in it. */
  public static final String MET = "met: ";

  /** Precedes a mark that a run has reached while a fault could be aimed at it. */
  public static final String TARGET = "target: ";

  private static final Map<Class<?>, String> BY_TYPE =
      Map.of(
          TraceEvent.Truncated.class, "entries are cut off",
          TraceEvent.Reset.class, "a snapshot replaces the log",
          TraceEvent.Compacted.class, "the log is compacted",
          TraceEvent.Restoring.class, "a snapshot is restored",
          TraceEvent.Unreachable.class, "a peer is unreachable",
          TraceEvent.ElectionHastened.class, "an election is hastened");

  private static final List<String> EVENTS =
      List.of(
          "cold entries are read",
          "a snapshot is fetched",
          "a snapshot cannot be fetched",
          "the storage is full",
          "the storage has room again",
          "a proposal is forwarded",
          "a read is confirmed",
          "a snapshot is installed in a joint configuration");

  /** What the rules exclude. */
  private static final Set<String> EXCLUDED = new TreeSet<>();

  private static final Set<String> RARE = new TreeSet<>();

  private static final List<String> NAMES = names();
  private static final List<String> REACHABLE =
      NAMES.stream().filter(name -> !EXCLUDED.contains(name) && !RARE.contains(name)).toList();
  private static final int ROLES = RoleType.values().length;
  private static final int RELATIONS = Relation.values().length;

  private final Set<String> reached = new LinkedHashSet<>();
  private final Map<String, long[]> targets = new LinkedHashMap<>();
  private final SortedMap<String, Long> withheld = new TreeMap<>();

  /** Of a message's term to the receiver's. */
  enum Relation {
    OLDER,
    SAME,
    NEWER
  }

  /** Of what was refused. */
  enum Asked {
    PROPOSAL,
    CHANGE,
    READ,
    TRANSFER
  }

  private static List<String> names() {
    List<String> names = new ArrayList<>();
    for (MessageType type : MessageType.values()) {
      for (RoleType role : RoleType.values()) {
        for (Relation term : Relation.values()) {
          String name = words(type) + " of " + words(term) + " term as " + words(role);
          names.add(
              classify(
                  name,
                  Exclusions.excludes(type, role, term),
                  Exclusions.isRare(type, role, term)));
        }
      }
    }
    for (RoleType from : RoleType.values()) {
      for (RoleType to : RoleType.values()) {
        String name = words(from) + " becomes " + words(to);
        names.add(classify(name, Exclusions.excludes(from, to), false));
      }
    }
    for (PeerViolation.Kind kind : PeerViolation.Kind.values()) {
      String name = "dropped for " + words(kind);
      names.add(classify(name, Exclusions.excludes(kind), Exclusions.isRare(kind)));
    }
    for (Asked asked : Asked.values()) {
      for (Refusal.Reason reason : Refusal.Reason.values()) {
        String name = words(asked) + " refused for " + words(reason);
        names.add(
            classify(name, Exclusions.excludes(asked, reason), Exclusions.isRare(asked, reason)));
      }
    }
    for (Operation operation : Operation.values()) {
      names.add("crash at " + words(operation));
    }
    for (CrashMode mode : CrashMode.values()) {
      names.add("crash and " + words(mode));
    }
    names.addAll(EVENTS);
    names.addAll(new TreeSet<>(BY_TYPE.values()));
    Stream.of(Situation.values(), ShardEvent.values(), Excuse.values())
        .flatMap(Stream::of)
        .forEach(mark -> names.add(mark.toString()));
    return List.copyOf(names);
  }

  private static String classify(String name, boolean isExcluded, boolean isRare) {
    if (isExcluded) {
      EXCLUDED.add(name);
    } else if (isRare) {
      RARE.add(name);
    }
    return name;
  }

  private static String words(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /** The mark of a run in which this kind took effect while the feature was on. */
  public static String met(String kind, String feature) {
    return MET + kind + " with " + feature;
  }

  /** Whether the rules exclude the situation of this name. */
  public static boolean isImpossible(String mark) {
    return EXCLUDED.contains(mark);
  }

  /** Whether it names a situation; other marks of a run name faults and features. */
  public static boolean isSituation(String mark) {
    return NAMES.contains(mark) || mark.equals(UNDECIDED);
  }

  /** All that a long campaign is expected to reach. */
  public static List<String> all() {
    return REACHABLE;
  }

  /** Those that this run has reached. */
  public SortedSet<String> reached() {
    SortedSet<String> names = new TreeSet<>(reached);
    targets.keySet().forEach(mark -> names.add(TARGET + mark));
    return names;
  }

  /** The run has reached a mark at which a fault can be aimed; returns how often it has. */
  public long countTarget(String mark) {
    return ++targets.computeIfAbsent(mark, any -> new long[1])[0];
  }

  /** A core does this; the view is still that of before. */
  public void on(NodeView before, TraceEvent event) {
    String mark = of(before, event);
    if (mark != null) {
      reached.add(mark);
    }
    if (event instanceof TraceEvent.Reset reset && reset.snapshot().membership().isJoint()) {
      reached.add("a snapshot is installed in a joint configuration");
    }
  }

  /** The mark of what a core does; null if there is none. The view is still that of before. */
  public static String of(NodeView before, TraceEvent event) {
    if (event instanceof TraceEvent.Received received) {
      // The names begin with those of the messages.
      Message message = received.message();
      int typeAndRole = message.type().ordinal() * ROLES + before.role().ordinal();
      return NAMES.get(typeAndRole * RELATIONS + 1 + Long.compare(message.term(), before.term()));
    } else if (event instanceof TraceEvent.RoleChanged now) {
      return words(before.role()) + " becomes " + words(now.role());
    } else if (event instanceof TraceEvent.Dropped dropped) {
      return "dropped for " + words(dropped.violation().kind());
    } else if (event instanceof TraceEvent.Proposed proposed) {
      return refused(Asked.PROPOSAL, proposed.result().refusal(), null);
    } else if (event instanceof TraceEvent.MembershipProposed proposed) {
      return refused(Asked.CHANGE, proposed.result().refusal(), null);
    } else if (event instanceof TraceEvent.TransferAsked asked) {
      return refused(Asked.TRANSFER, asked.refusal(), null);
    } else if (event instanceof TraceEvent.ReadEnded ended) {
      return refused(Asked.READ, ended.state().refusal(), "a read is confirmed");
    } else if (event instanceof TraceEvent.Fetched fetched) {
      return fetched.count() > 0 ? "cold entries are read" : null;
    } else if (event instanceof TraceEvent.SnapshotFetched fetched) {
      return fetched.received() ? "a snapshot is fetched" : "a snapshot cannot be fetched";
    } else if (event instanceof TraceEvent.StorageFull storage) {
      return storage.full() ? "the storage is full" : "the storage has room again";
    } else if (event instanceof TraceEvent.Forwarded forwarded) {
      return forwarded.refusal() == null ? "a proposal is forwarded" : null;
    }
    return BY_TYPE.get(event.getClass());
  }

  private static String refused(Asked asked, Refusal refusal, String otherwise) {
    return refusal == null ? otherwise : words(asked) + " refused for " + words(refusal.reason());
  }

  /** A member dies in the midst of this. */
  public void onCrashAt(Operation operation) {
    reached.add("crash at " + words(operation));
  }

  /** A member dies, and this is left of what was not synced. */
  public void onCrash(CrashMode mode) {
    reached.add("crash and " + words(mode));
  }

  /** A client's call has ended, with this failure or none. */
  public void onCallEnded(Throwable failure) {
    if (failure instanceof RejectedException rejected
        && rejected.reason() == RejectedException.Reason.LIMIT_REACHED) {
      on(Situation.TABLE_FULL);
    }
  }

  public void on(Situation mark) {
    reached.add(mark.toString());
  }

  /** This run is not held to a promise, for this reason. */
  public void on(Excuse excuse) {
    reached.add(excuse.toString());
  }

  /** Counts a fault that is not injected. Draws no random number, and leaves the trace alone. */
  public void withhold(Withheld fault) {
    reached.add(fault.toString());
    withheld.merge(fault.reason(), 1L, Long::sum);
  }

  /** Returns {@code isAllowed}, and counts the fault as withheld if that is false. */
  public boolean allows(boolean isAllowed, Withheld otherwise) {
    if (!isAllowed) {
      withhold(otherwise);
    }
    return isAllowed;
  }

  /** How many faults this run has withheld so far, by reason. */
  public SortedMap<String, Long> withheld() {
    return new TreeMap<>(withheld);
  }
}
