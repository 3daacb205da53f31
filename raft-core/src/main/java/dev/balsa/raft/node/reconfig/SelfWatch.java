// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.sched.HostLogger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this member still belongs to its group: it has been removed once a configuration without
 * it is committed, after one with it was in force. Not while it catches up: what it still lacks may
 * name it again, and until a leader has told how far that goes, nobody knows. Who has left is not
 * sent all of it; so after a while without a leader nothing more will come.
 *
 * <p>Peers send only to members of their own configuration, apart from a leader's short grace
 * period for those it has just removed. So a peer with a newer log that addresses this member is
 * evidence that it was added again. On such evidence a member is not reported as removed, however
 * long it is cut off, and one that was reported runs again while it has a leader.
 *
 * <p><b>Threads.</b> The loop's alone, but for {@link #isRemoved}.
 */
public final class SelfWatch {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** For how many election timeouts nobody may lead before nothing more will come. */
  private static final int PATIENCE = 3;

  private final MemberId self;
  private final int patienceTicks;
  private boolean wasMember;

  /** The configuration that was in force at the last look, if it names this member; else null. */
  private Membership naming;

  /** How far the group is committed, as far as a leader has told. */
  private long toldCommit;

  /**
   * The newest entry known to be in the log of a peer that has this member in its configuration.
   */
  private EntryId newestAtPeer = EntryId.ZERO;

  /** The term and commit index of the newest leader that has sent entries to this member. */
  private long leaderTerm;

  private long leaderCommit;

  /** Before it is first a member: the index of a received configuration that names it. */
  private long admittedAt = Long.MAX_VALUE;

  /** Whether its removal was reported since a configuration last named it. */
  private boolean isReported;

  /** The tick at which nobody has led for long enough; {@code MAX_VALUE} if that does not count. */
  private long patientUntil = Long.MAX_VALUE;

  private volatile boolean isRemoved;

  /**
   * Watches from a start on.
   *
   * @param log what was found then: it may name the member where the configuration in force does
   *     not, for it may have stopped before it heard that it was removed
   */
  public SelfWatch(MemberId self, int electionTicks, RecoveredLog log) {
    this.self = self;
    this.patienceTicks = PATIENCE * electionTicks;
    this.wasMember =
        isNamed(log.snapshot().membership())
            || log.configurations().stream()
                .anyMatch(entry -> isNamed(MembershipCodec.decode(entry.id(), entry.data())));
  }

  /** Whether it is this directory that belongs, and not one that had, or has, its id. */
  private boolean isNamed(Membership membership) {
    Member named = membership.member(self.id());
    return named != null && named.memberId().matches(self);
  }

  /** For any thread. */
  public boolean isRemoved() {
    return isRemoved;
  }

  /** Whether the current configuration named this member at the last look. */
  boolean isMember() {
    return naming != null;
  }

  /** A peer has sent this. */
  public void onMessage(Message message) {
    if (message instanceof AppendEntries append) {
      toldCommit = Math.max(toldCommit, append.commit());
      if (isAddressedAsMember(append)) {
        onAppend(append);
      }
    } else if (message instanceof InstallSnapshot offer) {
      // An offer does not say how far the log goes on. The append that follows it does.
      toldCommit = Math.max(toldCommit, offer.snapshot().index() + 1);
      if (isNamed(offer.snapshot().membership())) {
        onEntryAtPeer(offer.snapshot().id());
      }
    } else if (message instanceof RequestVote request && isAddressedAsMember(request)) {
      onEntryAtPeer(request.lastLog());
    }
  }

  /** A former member is added again by its incarnation; its id alone stands for a new directory. */
  private boolean isAddressedAsMember(Message message) {
    MemberId to = message.route().to();
    return wasMember ? to.equals(self) : to.matches(self);
  }

  private void onAppend(AppendEntries append) {
    onEntryAtPeer(append.prev());
    if (append.term() >= leaderTerm) {
      leaderTerm = append.term();
      leaderCommit = append.commit();
    }
    if (!wasMember) {
      // One turn may append both its admission and its removal, so that no status names it.
      for (Entry entry : append.entries()) {
        if (entry.type() == EntryType.CONFIGURATION && isNamedIn(entry)) {
          admittedAt = Math.min(admittedAt, entry.index());
        }
      }
    }
  }

  private boolean isNamedIn(Entry configuration) {
    try {
      return isNamed(MembershipCodec.decode(configuration.id(), configuration.data()));
    } catch (IllegalArgumentException e) {
      // The core has dropped the message and reported it.
      return false;
    }
  }

  private void onEntryAtPeer(EntryId entry) {
    if (!newestAtPeer.isAtLeast(entry)) {
      newestAtPeer = entry;
    }
  }

  /** The tick at which it may be certain although nothing happens. */
  public long dueTick() {
    return patientUntil;
  }

  /** So it stands at this tick; returns whether it has just become certain that it is out. */
  public boolean maybeRemove(Status status, long now) {
    if (status.role() == RoleType.LEADER) {
      toldCommit = Math.max(toldCommit, status.hardState().commit());
    }
    Membership membership = status.membership();
    if (membership == naming) {
      return false;
    }
    naming = isNamed(membership) ? membership : null;
    if (naming != null) {
      wasMember = true;
      isReported = false;
      return stays();
    }
    long commit = status.hardState().commit();
    wasMember |= membership.id().index() > admittedAt;
    if (!wasMember || membership.id().index() > commit) {
      patientUntil = Long.MAX_VALUE;
      return false;
    }
    boolean isAddedAgain = seemsAddedAgain(status);
    if (isAddedAgain && (!isReported || status.leader() != 0)) {
      return stays();
    }
    boolean isUpToDate = !isAddedAgain && toldCommit > 0 && commit >= toldCommit;
    if (isRemoved || (!isUpToDate && !isAbandoned(status.leader(), now))) {
      return false;
    }
    isRemoved = true;
    patientUntil = Long.MAX_VALUE;
    if (isReported) {
      return false;
    }
    isReported = true;
    LOG.info("member {} was removed from group {} by {}", self, status.group(), membership.id());
    return true;
  }

  private boolean stays() {
    isRemoved = false;
    patientUntil = Long.MAX_VALUE;
    return false;
  }

  /** Whether a configuration after the current one, which is committed, seems to name it. */
  private boolean seemsAddedAgain(Status status) {
    EntryId removal = status.membership().id();
    // A leader that was elected with the removal in its log has no grace period for it.
    boolean isKnownToLaterLeader = leaderTerm > removal.term() && leaderCommit >= removal.index();
    return isKnownToLaterLeader || !status.last().isAtLeast(newestAtPeer);
  }

  private boolean isAbandoned(long leader, long now) {
    if (leader != 0) {
      patientUntil = Long.MAX_VALUE;
    } else if (patientUntil == Long.MAX_VALUE) {
      patientUntil = now + patienceTicks;
    }
    return now >= patientUntil;
  }
}
