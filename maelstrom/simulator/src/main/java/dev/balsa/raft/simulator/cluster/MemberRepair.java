// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.trace.TraceEvent;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What has become of one member's data directory in a run with repair on, and whether the member
 * behaves accordingly. A new directory promises nothing before a configuration binds it, and an
 * older copy promises nothing once a leader has shown that it is one.
 */
@NullMarked
public final class MemberRepair {
  private enum Stage {
    /** It has all that its id has promised. */
    INTACT,
    /** Restored from a backup, which the member has not noticed yet. */
    OLDER_COPY,
    /** An older copy that stays in use, and whose main group has not caught up yet. */
    RESUMING,
    /** Emptied, which the member has not noticed yet. */
    EMPTIED,
    /** Known to be new, and not bound by a committed configuration yet. */
    REPLACEMENT
  }

  private final SimulatedMember<?> member;
  private final World<?> world;
  private Stage stage = Stage.INTACT;
  private boolean wasVoter;

  /** It has stopped for a finding, so its next start must replace the log. */
  private boolean hasFinding;

  /** The main group's entries that this run has reported as corrupt. */
  private List<IndexRange> reported = List.of();

  /** This run has reported a finding, and asks for the proof that its log is not needed. */
  private boolean isWithdrawn;

  // Of an older copy.
  private boolean isLetIn;
  private boolean wasShownLoss;
  private boolean mustBeEmptied;

  MemberRepair(SimulatedMember<?> member, World<?> world) {
    this.member = member;
    this.world = world;
  }

  /** Whether the directory has all that the committed configuration relies on it for. */
  public boolean isIntact() {
    if (stage != Stage.INTACT
        && stage != Stage.OLDER_COPY
        && stage != Stage.RESUMING
        && isBoundBy(world.configuration())) {
      stage = Stage.INTACT;
    }
    return stage == Stage.INTACT;
  }

  /** Whether it is a backup that the member has not recognized yet. */
  public boolean isOlderCopy() {
    return stage == Stage.OLDER_COPY;
  }

  /** Whether it was a voter when it lost a directory, and the operator has not changed its role. */
  public boolean isOwedItsVote() {
    return wasVoter
        && !world.operator().hasChanged(member.id())
        && !world.replacements().wasReplaced(Observed.GROUP, member.id());
  }

  private boolean isBoundBy(Membership membership) {
    Member named = membership.member(member.id());
    long incarnation = member.disk().incarnation();
    return named != null && incarnation != 0 && named.memberId().incarnation() == incarnation;
  }

  private void enter(Stage next) {
    stage = next;
    wasVoter |= world.configuration().voters().contains(member.id());
    isLetIn = false;
    hasFinding = false;
    mustBeEmptied = false;
  }

  void onOtherDisk(boolean isEmpty) {
    enter(isEmpty ? Stage.EMPTIED : Stage.OLDER_COPY);
  }

  void onReplaced() {
    if (isIntact() && !member.disk().isDoubtful()) {
      violated("gives up a log whose term, vote and entry identities are intact");
    }
    world.marks().on(isOlderCopy() ? Situation.COPY_DETECTED : Situation.LOG_REPLACED);
    enter(Stage.REPLACEMENT);
  }

  /** Whether the next start is to find an empty disk. */
  boolean mustBeEmptied() {
    return mustBeEmptied;
  }

  void emptyBeforeNextStart() {
    mustBeEmptied = true;
  }

  void onStarting() {
    reported = List.of();
    isWithdrawn = false;
    wasShownLoss = false;
  }

  void onFinding() {
    hasFinding = true;
  }

  /** Its log is open, and was replaced if that was due. */
  void onOpened() {
    if (hasFinding) {
      violated("starts again with a log that it has found to be out of date");
    }
  }

  void onLetIn(Observed peer, boolean knowsBetter) {
    isLetIn = true;
    if (knowsBetter && !isIntact()) {
      violated("is let in by " + peer + ", which has seen a later directory");
    }
  }

  void onStatus(RepairStatus status) {
    world.trace().note("repair", member.id(), status.phase() + " " + status);
    if (status.kind() == RepairStatus.Kind.STATE && stage == Stage.EMPTIED) {
      stage = Stage.REPLACEMENT;
    }
    if (status.kind() == RepairStatus.Kind.STATE && status.phase() == RepairStatus.Phase.REPAIRED) {
      if (status.group() == RepairStatus.ALL_GROUPS) {
        stage = Stage.RESUMING;
      } else if (status.group() == Observed.GROUP && stage == Stage.RESUMING) {
        stage = Stage.INTACT;
      }
    }
    isWithdrawn |=
        status.kind() == RepairStatus.Kind.STATE
            && status.group() == RepairStatus.ALL_GROUPS
            && status.phase() != RepairStatus.Phase.REPAIRED;
    if (status.kind() == RepairStatus.Kind.ENTRIES && status.group() == Observed.GROUP) {
      reported = status.missing();
    }
    if (status.phase() == RepairStatus.Phase.BLOCKED) {
      world.marks().on(Situation.BLOCKED);
    } else if (status.phase() == RepairStatus.Phase.REPAIRED) {
      world.marks().on(markOf(status));
    }
  }

  private static Situation markOf(RepairStatus status) {
    return switch (status.kind()) {
      case ENTRIES -> Situation.ENTRIES_REPAIRED;
      case SNAPSHOT -> Situation.SNAPSHOT_REPAIRED;
      case LOG_FILE -> Situation.LOG_FILE_REPAIRED;
      case STATE -> Situation.STATE_REPAIRED;
    };
  }

  /** The main group's core does this; the view is still that of before. */
  void onTrace(NodeView view, TraceEvent event) {
    if (event instanceof TraceEvent.Resumed) {
      stage = Stage.RESUMING;
      isWithdrawn = false;
    } else if (event instanceof TraceEvent.Received received) {
      Message message = received.message();
      boolean isAddressed = message.route().to().incarnation() == member.disk().incarnation();
      member
          .observed()
          .setMayAbstain(isOlderCopy() || (member.observed().isLater() && !isAddressed));
      wasShownLoss |=
          isAddressed
              && message instanceof Heartbeat beat
              && beat.term() >= view.term()
              && beat.commit().index() > view.lastIndex();
    } else if (event instanceof TraceEvent.Sent sent && isPromise(sent.message())) {
      if (isWithdrawn) {
        violated("has reported that its directory is out of date, and says " + sent.message());
      } else if (isOlderCopy() && wasShownLoss) {
        violated("was shown that it has lost entries, and says " + sent.message());
      } else if (!isIntact()
          && stage == Stage.REPLACEMENT
          && world.checkers().configurations().uncommitted().stream().noneMatch(this::isBoundBy)
          && sent.message().route().to().incarnation() != 0
          && world.configuration().contains(member.id())) {
        violated("is bound by no configuration, and says " + sent.message());
      }
    }
  }

  /** It campaigns while its log has these marks. As leader it could neither send nor apply them. */
  void onCampaign(NodeView view, List<EntryId> corrupt) {
    // A candidate may drop its log from a torn entry on. It has done so before it leads.
    EntryId torn = view.firstTorn();
    for (EntryId entry : corrupt) {
      long index = entry.index();
      if (index > view.commit()
          && (torn == null || index < torn.index())
          && index <= view.durableIndex()
          && reported.stream().anyMatch(range -> range.first() <= index && index <= range.last())) {
        world.violated(Property.CANDIDACY, member.observed() + " campaigns with corrupt " + entry);
      }
    }
  }

  /**
   * Whether this message must not leave. An older copy that is about to promise something was not
   * detectable, and no safety is claimed for it. So the simulator empties its disk first.
   */
  boolean intercepts(Message message) {
    if (isOlderCopy() && isLetIn && isPromise(message)) {
      world.marks().on(Situation.COPY_UNDETECTABLE);
      world.marks().on(Excuse.COPY_EMPTIED);
      mustBeEmptied = true;
    }
    return mustBeEmptied;
  }

  private static boolean isPromise(Message message) {
    return (message instanceof RequestVote request && !request.preVote())
        || (message instanceof RequestVoteResponse vote && vote.granted() && !vote.preVote())
        || (message instanceof AppendEntriesResponse answer && !answer.rejected())
        || message instanceof HeartbeatResponse
        || message instanceof ReadIndex;
  }

  private void violated(String what) {
    world.violated(Property.IDENTITY, member.observed() + " " + what);
  }
}
