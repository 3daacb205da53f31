// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.LogCheck.Kind;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.peers.PeerGroup;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.sched.Task;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Receives every {@link LogCheck}: answers queries, and passes answers to the class that asked.
 *
 * <p><b>Threads.</b> The transport's; the fetch worker does the work.
 */
@NullMarked
public final class LogCheckServer {
  /** More are dropped, and the peer asks again. */
  private static final int MAX_WAITING = 4_096;

  private final HostContext context;
  private final GroupTable<?> groups;
  private final LogProof proof;
  private final RequestGate waiting = new RequestGate(MAX_WAITING, 0);

  public LogCheckServer(HostContext context, GroupTable<?> groups, LogProof proof) {
    this.context = context;
    this.groups = groups;
    this.proof = proof;
  }

  /** Does not wait. */
  public void onMessage(long group, LogCheck check) {
    if (waiting.maybeEnter(0)) {
      context.fetches.add(
          Task.of(
              () -> {
                waiting.leave(0);
                if (check.kind() == Kind.QUERY) {
                  onQuery(group, check);
                } else if (context.directory.hasFinding()) {
                  proof.onAnswer(group, check);
                }
              }));
    }
  }

  private void onQuery(long id, LogCheck query) {
    // A directory that is out of date itself proves nothing.
    if (!context.directory.isTrusted() || context.directory.withdrawals().isListed(id)) {
      return;
    }
    PeerGroup group = groups.find(id);
    MemberId asker = new MemberId(query.from(), 0);
    if (group == null ? context.storage.isDeleted(id) : group.isRemoved()) {
      send(id, query.answer(new Route(context.identity.member(), asker), Kind.LEFT));
    } else if (group != null && !group.condition().has(Limit.SUPERSEDED)) {
      // A superseded replica may follow the recovery's leader, whose log is not the one it has.
      Status status = group.status();
      Kind answer = check(status, query);
      Member bound = status.membership().member(query.from());
      if (answer != null) {
        send(id, query.answer(Route.of(status, bound == null ? asker : bound.memberId()), answer));
      }
    }
  }

  /** Null if this member cannot say. */
  private @Nullable Kind check(Status status, LogCheck query) {
    // Only a current leader is known to hold what the asker acknowledged after its commit index.
    if (status.leader() == 0
        || status.leader() == query.from()
        || status.hardState().term() < query.term()) {
      return null;
    }
    boolean leads = status.leader() == status.self().id();
    long index = query.entry().index();
    // A leader holds every committed entry, also before it knows that it is.
    long certain =
        Math.min(status.durableIndex(), leads ? Long.MAX_VALUE : status.hardState().commit());
    if (query.entry().term() != 0
        && index >= status.firstIndex()
        && index <= status.last().index()) {
      Entry own = index <= certain ? StoredEntries.read(context, status.group(), index) : null;
      if (own == null) {
        return null;
      }
      // A quorum that was restored from backups may have used this term and index again.
      if (!own.id().equals(query.entry())
          || (query.checksum() != 0 && own.crc() != query.checksum())) {
        return Kind.DIFFERENT;
      }
    }
    if (status.hardState().commit() < query.commit()) {
      return leads ? Kind.MISSING : null;
    }
    return Kind.HELD;
  }

  private void send(long group, LogCheck answer) {
    context.transport.send(group, answer);
    context.transport.flush();
  }
}
