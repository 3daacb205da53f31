// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.control;

import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Asks the members of a group a question about their replicas, and passes their questions to the
 * handler of each topic. Questions and answers can be lost or repeated.
 *
 * <p><b>Threads.</b> The loop's, unless a method says otherwise.
 */
@NullMarked
public final class MemberQueries implements GroupPart {
  private final HostContext context;
  private final GroupCore core;
  private final Map<Integer, Handler> handlers = new TreeMap<>();
  private final Map<RequestId, Poll<byte[]>> open = new ConcurrentHashMap<>();

  /** Answers the questions of one topic, this member's own included. */
  public interface Handler {
    /** May call {@code reply} later, on the loop, or never. A peer's bytes may be malformed. */
    void onQuestion(long from, byte[] question, Consumer<byte[]> reply);
  }

  public MemberQueries(HostContext context, GroupCore core) {
    this.context = context;
    this.core = core;
  }

  /** Whether polls are asked: their answers count only for a committed configuration. */
  public static boolean isAvailable(Status status) {
    return status.membership().id().index() <= status.hardState().commit();
  }

  /** Sets the handler of a topic. Called before the group starts. */
  public void answer(int topic, Handler handler) {
    handlers.put(topic, handler);
  }

  /** A poll that must be closed. For any thread. */
  public Poll<byte[]> open(int topic, byte[] question) {
    Poll<byte[]> poll =
        new Poll<>(
            context.nextPollId(), (each, to) -> ask(each, to, topic, question), open::remove);
    open.put(poll.id, poll);
    return poll;
  }

  private void ask(Poll<byte[]> poll, MemberId to, int topic, byte[] question) {
    Status status = core.status();
    if (!isAvailable(status)) {
      return;
    }
    if (to.id() == status.self().id()) {
      handle(topic, to.id(), question, answer -> poll.record(to.id(), answer));
    } else {
      send(to, poll.id, false, topic, question);
    }
  }

  /** Sends one member a question that needs no answer. */
  public void notify(MemberId to, int topic, byte[] question) {
    send(to, context.nextPollId(), false, topic, question);
  }

  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof MemberQuery received)) {
      return false;
    }
    MemberId sender = received.route().from();
    Poll<byte[]> poll = open.get(received.request());
    if (!received.isAnswer()) {
      handle(
          received.topic(),
          sender.id(),
          received.payload(),
          answer -> send(sender, received.request(), true, received.topic(), answer));
    } else if (poll != null) {
      poll.onAnswer(core.status(), received.route(), received.payload());
    }
    return true;
  }

  private void handle(int topic, long from, byte[] question, Consumer<byte[]> reply) {
    Handler handler = handlers.get(topic);
    if (handler != null) {
      handler.onQuestion(from, question, reply);
    }
  }

  private void send(MemberId to, RequestId id, boolean isAnswer, int topic, byte[] payload) {
    Status status = core.status();
    context.transport.send(
        status.group(), new MemberQuery(Route.of(status, to), id, isAnswer, topic, payload));
    context.transport.flush();
  }
}
