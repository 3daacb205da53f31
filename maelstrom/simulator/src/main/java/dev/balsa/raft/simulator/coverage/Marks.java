// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.coverage;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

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

  /** Precedes a fault kind that was enabled in a run and did not take effect. */
  public static final String NO_EFFECT = "no effect: ";

  /** Precedes a fault kind that took effect in a run, and a feature that was on in it. */
  public static final String MET = "met: ";

  private static final List<String> EVENTS =
      List.of(
          "entries are cut off",
          "a snapshot replaces the log",
          "the log is compacted",
          "a snapshot is restored",
          "cold entries are read",
          "a snapshot is fetched",
          "a snapshot cannot be fetched",
          "the storage is full",
          "the storage has room again",
          "a peer is unreachable",
          "an election is hastened",
          "a proposal is forwarded",
          "a read is confirmed",
          "a member finds its log damaged",
          "a member's log has lost its end",
          "another directory is refused",
          "a fault hits a transition",
          "a snapshot is installed in a joint configuration");

  /** What the rules exclude. */
  private static final Set<String> EXCLUDED = new TreeSet<>();

  private static final Set<String> RARE = new TreeSet<>();

  private static final List<String> NAMES = names();
  private static final List<String> REACHABLE =
      NAMES.stream().filter(name -> !EXCLUDED.contains(name) && !RARE.contains(name)).toList();
  private static final int ROLE_COUNT = RoleType.values().length;
  private static final int RELATION_COUNT = Relation.values().length;
  private static final int MESSAGES = 0;
  private static final int ROLES =
      MessageType.values().length * RoleType.values().length * Relation.values().length;
  private static final int DROPS = ROLES + RoleType.values().length * RoleType.values().length;
  private static final int REFUSALS = DROPS + PeerViolation.Kind.values().length;
  private static final int CRASHES =
      REFUSALS + Asked.values().length * Refusal.Reason.values().length;
  private static final int MODES = CRASHES + Operation.values().length;
  private static final int OTHERS = MODES + CrashMode.values().length;

  private final BitSet reached = new BitSet(NAMES.size());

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
          names.add(exclude(Exclusions.excludes(type, role, term), name));
          if (Exclusions.isRare(type, role, term)) {
            RARE.add(name);
          }
        }
      }
    }
    for (RoleType from : RoleType.values()) {
      for (RoleType to : RoleType.values()) {
        String name = words(from) + " becomes " + words(to);
        names.add(exclude(Exclusions.excludes(from, to), name));
      }
    }
    for (PeerViolation.Kind kind : PeerViolation.Kind.values()) {
      String name = "dropped for " + words(kind);
      names.add(exclude(Exclusions.excludes(kind), name));
      if (Exclusions.isRare(kind)) {
        RARE.add(name);
      }
    }
    for (Asked asked : Asked.values()) {
      for (Refusal.Reason reason : Refusal.Reason.values()) {
        String name = words(asked) + " refused for " + words(reason);
        names.add(exclude(Exclusions.excludes(asked, reason), name));
        if (Exclusions.isRare(asked, reason)) {
          RARE.add(name);
        }
      }
    }
    for (Operation operation : Operation.values()) {
      names.add("crash at " + words(operation));
    }
    for (CrashMode mode : CrashMode.values()) {
      names.add("crash and " + words(mode));
    }
    names.addAll(EVENTS);
    for (RepairMark mark : RepairMark.values()) {
      names.add(mark.toString());
    }
    for (OperatorMark mark : OperatorMark.values()) {
      names.add(mark.toString());
    }
    for (ShardEvent event : ShardEvent.values()) {
      names.add(event.toString());
    }
    for (Excuse excuse : Excuse.values()) {
      names.add(excuse.toString());
    }
    return List.copyOf(names);
  }

  private static String exclude(boolean isExcluded, String name) {
    if (isExcluded) {
      EXCLUDED.add(name);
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
    SortedSet<String> names = new TreeSet<>();
    reached.stream().forEach(mark -> names.add(NAMES.get(mark)));
    return names;
  }

  /** A core does this; the view is still that of before. */
  public void on(NodeView before, TraceEvent event) {
    if (event instanceof TraceEvent.Received received) {
      onMessage(before, received.message());
    } else if (event instanceof TraceEvent.RoleChanged now) {
      reached.set(
          ROLES + before.role().ordinal() * RoleType.values().length + now.role().ordinal());
    } else if (event instanceof TraceEvent.Dropped dropped) {
      reached.set(DROPS + dropped.violation().kind().ordinal());
    } else if (event instanceof TraceEvent.Proposed proposed) {
      onRefusal(Asked.PROPOSAL, proposed.result().refusal());
    } else if (event instanceof TraceEvent.MembershipProposed proposed) {
      onRefusal(Asked.CHANGE, proposed.result().refusal());
    } else if (event instanceof TraceEvent.TransferAsked asked) {
      onRefusal(Asked.TRANSFER, asked.refusal());
    } else if (event instanceof TraceEvent.ReadEnded ended) {
      onRefusal(Asked.READ, ended.state().refusal());
      onOther("a read is confirmed", ended.state().refusal() == null);
    } else {
      onOther(event);
    }
  }

  private void onMessage(NodeView before, Message message) {
    int relation = 1 + Long.compare(message.term(), before.term());
    int typeAndRole = message.type().ordinal() * ROLE_COUNT + before.role().ordinal();
    reached.set(MESSAGES + typeAndRole * RELATION_COUNT + relation);
  }

  private void onRefusal(Asked asked, Refusal refusal) {
    if (refusal != null) {
      int reasons = Refusal.Reason.values().length;
      reached.set(REFUSALS + asked.ordinal() * reasons + refusal.reason().ordinal());
    }
  }

  private void onOther(TraceEvent event) {
    if (event instanceof TraceEvent.Truncated) {
      onOther("entries are cut off", true);
    } else if (event instanceof TraceEvent.Reset reset) {
      onOther("a snapshot replaces the log", true);
      onOther(
          "a snapshot is installed in a joint configuration",
          reset.snapshot().membership().isJoint());
    } else if (event instanceof TraceEvent.Compacted) {
      onOther("the log is compacted", true);
    } else if (event instanceof TraceEvent.Restoring) {
      onOther("a snapshot is restored", true);
    } else if (event instanceof TraceEvent.Fetched fetched) {
      onOther("cold entries are read", fetched.count() > 0);
    } else if (event instanceof TraceEvent.SnapshotFetched fetched) {
      onOther(fetched.received() ? "a snapshot is fetched" : "a snapshot cannot be fetched", true);
    } else if (event instanceof TraceEvent.StorageFull storage) {
      onOther(storage.full() ? "the storage is full" : "the storage has room again", true);
    } else if (event instanceof TraceEvent.Unreachable) {
      onOther("a peer is unreachable", true);
    } else if (event instanceof TraceEvent.ElectionHastened) {
      onOther("an election is hastened", true);
    } else if (event instanceof TraceEvent.Forwarded forwarded) {
      onOther("a proposal is forwarded", forwarded.refusal() == null);
    }
  }

  private void onOther(String name, boolean happens) {
    if (happens) {
      reached.set(OTHERS + EVENTS.indexOf(name));
    }
  }

  /** A member dies in the midst of this. */
  public void onCrashAt(Operation operation) {
    reached.set(CRASHES + operation.ordinal());
  }

  /** A member does not start from its disk: for what is there, or for what is missing. */
  public void onDamageFound(boolean isMissing) {
    onOther(isMissing ? "a member's log has lost its end" : "a member finds its log damaged", true);
  }

  /** A fault was aimed at a member in a transition. */
  public void onAmbush() {
    onOther("a fault hits a transition", true);
  }

  /** Peers refuse a member for its directory. */
  public void onRefused() {
    onOther("another directory is refused", true);
  }

  /** A member dies, and this is left of what was not synced. */
  public void onCrash(CrashMode mode) {
    reached.set(MODES + mode.ordinal());
  }

  /** This situation has come about. */
  public void on(RepairMark mark) {
    reached.set(OTHERS + EVENTS.size() + mark.ordinal());
  }

  /** This situation has come about. */
  public void on(OperatorMark mark) {
    reached.set(NAMES.indexOf(mark.toString()));
  }

  /** This run is not held to a promise, for this reason. */
  public void on(Excuse excuse) {
    reached.set(NAMES.indexOf(excuse.toString()));
  }
}
