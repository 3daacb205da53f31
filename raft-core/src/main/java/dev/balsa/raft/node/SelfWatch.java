// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this member still belongs to its group: it has been removed once a configuration without
 * it is committed, after one with it was in force. Not while it catches up: what it still lacks may
 * name it again, and until a leader has told how far that goes, nobody knows. Who has left is not
 * sent all of it; so after a while without a leader nothing more will come.
 *
 * <p><b>Threads.</b> The loop's alone, but for {@link #isRemoved}.
 */
final class SelfWatch {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

  /** For how many election timeouts nobody may lead before nothing more will come. */
  private static final int PATIENCE = 3;

  private final MemberId self;
  private final int patienceTicks;
  private boolean wasMember;

  /** The configuration that was in force at the last look, if it names this member; else null. */
  private Membership naming;

  /** How far the group is committed, as far as a leader has told. */
  private long toldCommit;

  /** The tick at which nobody has led for long enough; {@code MAX_VALUE} if that does not count. */
  private long patientUntil = Long.MAX_VALUE;

  private volatile boolean isRemoved;

  /**
   * Watches from a start on.
   *
   * @param log what was found then: it may name the member where the configuration in force does
   *     not, for it may have stopped before it heard that it was removed
   */
  SelfWatch(MemberId self, int electionTicks, RecoveredLog log) {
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
  boolean isRemoved() {
    return isRemoved;
  }

  /** A peer has sent this. */
  void onMessage(Message message) {
    if (message instanceof AppendEntries append) {
      toldCommit = Math.max(toldCommit, append.commit());
    }
  }

  /** The tick at which it may be certain although nothing happens. */
  long dueTick() {
    return patientUntil;
  }

  /** So it stands at this tick; returns whether it has just become certain that it is out. */
  boolean maybeRemove(Status status, long now) {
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
      isRemoved = false;
      patientUntil = Long.MAX_VALUE;
      return false;
    }
    long commit = status.hardState().commit();
    if (!wasMember || isRemoved || membership.id().index() > commit) {
      return false;
    }
    boolean isUpToDate = toldCommit > 0 && commit >= toldCommit;
    if (!isUpToDate && !isAbandoned(status.leader(), now)) {
      return false;
    }
    isRemoved = true;
    patientUntil = Long.MAX_VALUE;
    LOG.info("member {} was removed from group {} by {}", self, status.group(), membership.id());
    return true;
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
