// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.stale;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.MessageType;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.sched.Task;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Compares the end of this replica's log with its leader's before it follows that leader.
 *
 * <p>A majority that was restored from older copies elects the same terms again, and writes other
 * entries with the same terms and indexes. Raft would take them for equal. A member that has been
 * running recognizes those copies by their starts, so only a member that has started needs the
 * comparison. If it becomes the leader first, it has its followers compare their logs.
 *
 * <p><b>Threads.</b> The loop's; the fetch worker reads the log.
 */
@NullMarked
public final class LogTailCheck implements GroupPart {

  private static final int QUESTION_BYTES = 2 * Long.BYTES;
  private static final byte[] NEVER_WRITTEN = {1};

  /** A leader that cannot answer must not keep its followers out for longer. */
  private static final int HOLD_TIMEOUTS = 2;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final Consumer<Message> deliver;

  /** The latest message of each type. The leader repeats what is dropped. */
  private final Map<MessageType, Message> held = new LinkedHashMap<>();

  /** The peers for which the fetch worker is reading; their repeated messages are dropped. */
  private final Set<Long> readingFor = new HashSet<>();

  private boolean isPending;
  private @Nullable RequestId request;
  private long holdUntil;
  private long askAt;

  /** Whether one comparison has found a conflict. */
  private boolean isSuspect;

  /** To be created before the core gets any input. {@code deliver} takes the held messages. */
  public LogTailCheck(
      HostContext context, GroupHandle group, GroupCore core, Consumer<Message> deliver) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.deliver = deliver;
    Status status = core.status();
    this.isPending = status.last().index() > 1;
  }

  @Override
  public boolean hasWork() {
    return isPending;
  }

  @Override
  public boolean intercept(Message message) {
    if (message instanceof MemberQuery query && query.topic() == Topics.LOG_TAIL) {
      onQuery(query);
      return true;
    }
    if (!isPending || !isFromLeader(message)) {
      return false;
    }
    if (!core.successor().isNone() && core.successor().equals(message.route().founding())) {
      // A recovery has ended this log. Its leader sends a snapshot, and answers no question from
      // the old founding, so a replica that has found a conflict would hold its messages forever.
      finish();
      return false;
    }
    if (request == null) {
      request = context.nextPollId();
      holdUntil = group.ticks() + (long) HOLD_TIMEOUTS * context.options.electionTicks();
      askAt = 0;
    }
    if (group.ticks() >= askAt) {
      ask(message.route().from(), request);
    }
    if (group.ticks() >= holdUntil && !isSuspect) {
      held.clear();
      return false;
    }
    // Following would acknowledge and apply the leader's entries after different ones.
    held.put(message.type(), message);
    return true;
  }

  private boolean isFromLeader(Message message) {
    return (message instanceof AppendEntries
            || message instanceof Heartbeat
            || message instanceof InstallSnapshot)
        && message.term() >= core.status().hardState().term();
  }

  private void ask(MemberId leader, RequestId id) {
    askAt = group.ticks() + context.options.heartbeatTicks() - 1;
    EntryId last = core.status().last();
    ByteBuffer question = ByteBuffer.allocate(QUESTION_BYTES);
    send(leader, id, false, question.putLong(last.term()).putLong(last.index()).array());
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    if (isPending && now.role() == RoleType.LEADER) {
      finish();
      core.status().membership().members().stream()
          .filter(member -> member.id() != context.identity.member().id())
          .forEach(member -> send(member.memberId(), context.nextPollId(), false, new byte[0]));
    }
  }

  private void onQuery(MemberQuery query) {
    if (query.isAnswer()) {
      onAnswer(query);
    } else if (query.payload().length == QUESTION_BYTES) {
      ByteBuffer last = ByteBuffer.wrap(query.payload());
      answer(query, last.getLong(), last.getLong());
    } else {
      isPending = true;
    }
  }

  private void answer(MemberQuery query, long lastTerm, long lastIndex) {
    MemberId peer = query.route().from();
    Status status = core.status();
    boolean leadsThatTerm =
        status.role() == RoleType.LEADER && status.hardState().term() == lastTerm;
    if (leadsThatTerm && lastIndex > status.last().index()) {
      // A leader has every entry of its term. It would go on to write other entries with those ids.
      send(peer, query.request(), true, NEVER_WRITTEN);
    } else if (!leadsThatTerm || lastIndex <= status.durableIndex()) {
      read(peer, lastIndex, own -> send(peer, query.request(), true, own.encode()));
    }
  }

  private void onAnswer(MemberQuery answer) {
    if (!answer.request().equals(request)) {
      return;
    }
    if (Arrays.equals(answer.payload(), NEVER_WRITTEN)) {
      onCompared(answer, core.status().last().index());
    } else {
      LogTail theirs = LogTail.decode(answer.payload());
      MemberId leader = answer.route().from();
      read(leader, theirs.lastIndex(), own -> onCompared(answer, own.conflictWith(theirs)));
    }
  }

  private void read(MemberId peer, long last, Consumer<LogTail> then) {
    Status status = core.status();
    if (readingFor.add(peer.id())) {
      context.fetches.add(
          Task.of(
              () -> {
                if (!group.isOut()) {
                  LogTail tail = LogTail.read(context, status, last);
                  group.post(
                      () -> {
                        readingFor.remove(peer.id());
                        then.accept(tail);
                      });
                }
              }));
    }
  }

  private void onCompared(MemberQuery answer, long conflict) {
    if (!answer.request().equals(request)) {
      return;
    }
    if (conflict == 0) {
      List<Message> released = List.copyOf(held.values());
      finish();
      released.stream().filter(message -> !core.isOfOtherFounding(message)).forEach(deliver);
    } else if (isSuspect) {
      String detail = "its entry " + conflict + " differs";
      group.health().failForContradiction(answer.from(), core.status().membership(), detail);
    } else {
      // A log that was truncated while it was read can look like a conflict, so read both again.
      isSuspect = true;
      request = context.nextPollId();
      ask(answer.route().from(), request);
    }
  }

  private void finish() {
    isPending = false;
    isSuspect = false;
    request = null;
    held.clear();
  }

  private void send(MemberId to, RequestId id, boolean isAnswer, byte[] payload) {
    Route route = Route.of(core.status(), to);
    context.transport.send(
        group.id(), new MemberQuery(route, id, isAnswer, Topics.LOG_TAIL, payload));
    context.transport.flush();
  }
}
