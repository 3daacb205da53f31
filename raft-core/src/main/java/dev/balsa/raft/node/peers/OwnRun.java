// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.StartNotice;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport.Handshake.Stage;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks how far this run has come, and announces its start before its first vote or
 * acknowledgement. Peers count a start only then, so a copy of a directory that merely connects
 * does not make its original look out of date. All peers are notified, because the leader may die.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class OwnRun {
  private final HostContext context;
  private final PeerReports reports;
  private volatile boolean isReached;
  private volatile boolean isAnnounced;

  /** Set after {@link #isAnnounced}, when the transport has a notice for each known peer. */
  private volatile boolean areNoticesQueued;

  OwnRun(HostContext context, PeerReports reports) {
    this.context = context;
    this.reports = reports;
  }

  Stage stage() {
    if (!isReached) {
      return Stage.STARTED;
    }
    if (context.directory.awaitsProof()) {
      return Stage.WITHDRAWN;
    }
    return isAnnounced ? Stage.PARTICIPATING : Stage.REACHED;
  }

  /** A peer has dialed this member, so this process listens at the configured address. */
  void onReached() {
    isReached = true;
  }

  /** A peer has connected. It may have been unknown when the start was announced. */
  void onAccepted(long peer) {
    if (isAnnounced) {
      notice(peer);
      context.transport.flush();
    }
  }

  /** Sends these peers the notice of this start again, unless it is yet to be announced. */
  public void repeatNotice(List<Long> peers) {
    if (isAnnounced) {
      peers.forEach(this::notice);
      context.transport.flush();
    }
  }

  /** To be called before any message of this Ready is sent. */
  public void beforeSending(Ready ready) {
    // A process that receives nothing cannot win the election that it starts.
    if (!areNoticesQueued
        && isReached
        && (promises(ready.messages()) || promises(ready.messagesAfterPersist()))) {
      // A loop that gets here while another is sending repeats the notices. If it skipped them, its
      // vote could leave first, and after a crash peers would accept a copy that lacks the vote.
      isAnnounced = true;
      reports.ids().forEach(this::notice);
      areNoticesQueued = true;
      context.transport.flush();
    }
  }

  private static boolean promises(List<Message> messages) {
    return messages.stream().anyMatch(OwnRun::isPromise);
  }

  private static boolean isPromise(Message message) {
    return switch (message.type()) {
      case REQUEST_VOTE -> !((RequestVote) message).preVote();
      case REQUEST_VOTE_RESPONSE ->
          message instanceof RequestVoteResponse vote && vote.granted() && !vote.preVote();
      case APPEND_ENTRIES_RESPONSE -> !((AppendEntriesResponse) message).rejected();
      case APPEND_ENTRIES, HEARTBEAT, HEARTBEAT_RESPONSE, READ_INDEX -> true;
      default -> false;
    };
  }

  private void notice(long peer) {
    if (reports.statesStage(peer)) {
      LogIdentity self = context.identity;
      Route route = new Route(self.member(), new MemberId(peer, reports.incarnation(peer)));
      if (context.directory.withdrawals().supersedesOtherStarts()) {
        byte[] mark = ByteBuffer.allocate(Long.BYTES).putLong(self.bootMark()).array();
        context.transport.send(
            0,
            new MemberQuery(
                route, new RequestId(self.bootEpoch(), 1), false, Topics.RESUMED, mark));
      }
      int level = context.established.ownLevel();
      context.transport.send(0, new StartNotice(route, self.bootEpoch(), self.bootMark(), level));
    }
  }
}
