// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.control;

import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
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
  /** The feature level that {@link MemberQuery} needs. */
  public static final int FEATURE_LEVEL = 3;

  /** The topics. Their numbers are part of the peer protocol. */
  public static final int SETTINGS = 1;

  public static final int STATE_CHECK = 2;
  public static final int SKIP = 3;
  public static final int STATE_SUPPLY = 4;
  public static final int SHAPES = 12;
  public static final int APPLIED = 20;
  public static final int APPLY_LAG = 21;

  private final HostContext context;
  private final GroupCore core;
  private final Map<Integer, Handler> handlers = new TreeMap<>();
  private final Map<RequestId, Query> open = new ConcurrentHashMap<>();

  /** Answers the questions of one topic, this member's own included. */
  public interface Handler {
    /** May call {@code reply} later, on the loop, or never. A peer's bytes may be malformed. */
    void onQuestion(long from, byte[] question, Consumer<byte[]> reply);
  }

  /** One question to all members. Answers to other questions do not count. */
  public final class Query {
    private final RequestId id =
        new RequestId(context.identity.bootEpoch(), context.pollsSent.incrementAndGet());
    private final int topic;
    private final byte[] question;

    /** The first answer of each member, by ascending id. For any thread. */
    public final Map<Long, byte[]> answers = new ConcurrentSkipListMap<>();

    private Query(int topic, byte[] question) {
      this.topic = topic;
      this.question = question;
    }

    /** Asks the members that have not answered. Does nothing below the feature level. */
    public void ask() {
      Status status = core.status();
      if (!isAvailable(status)) {
        return;
      }
      for (Member member : status.membership().members()) {
        long peer = member.id();
        if (answers.containsKey(peer)) {
          continue;
        }
        if (peer == status.self().id()) {
          handle(topic, peer, question, answer -> answers.putIfAbsent(peer, answer));
        } else {
          send(member.memberId(), id, false, topic, question);
        }
      }
    }

    /** For any thread. */
    public void close() {
      open.remove(id);
    }
  }

  public MemberQueries(HostContext context, GroupCore core) {
    this.context = context;
    this.core = core;
  }

  /** Whether a member with this status may send queries, and propose entries of level 3. */
  public static boolean isAvailable(Status status) {
    // An uncommitted raise may be lost, and a member could then be unable to read the entry.
    return status.membership().featureLevel() >= FEATURE_LEVEL
        && status.membership().id().index() <= status.hardState().commit();
  }

  /** Sets the handler of a topic. Called before the group starts. */
  public void answer(int topic, Handler handler) {
    handlers.put(topic, handler);
  }

  /** A question that no member has been asked yet, and must be closed. For any thread. */
  public Query open(int topic, byte[] question) {
    Query query = new Query(topic, question);
    open.put(query.id, query);
    return query;
  }

  /** Sends one member a question that needs no answer. The caller checks the feature level. */
  public void notify(MemberId to, int topic, byte[] question) {
    RequestId id = new RequestId(context.identity.bootEpoch(), context.pollsSent.incrementAndGet());
    send(to, id, false, topic, question);
  }

  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof MemberQuery received)) {
      return false;
    }
    Status status = core.status();
    MemberId sender = received.route().from();
    if (!received.isAnswer()) {
      handle(
          received.topic(),
          sender.id(),
          received.payload(),
          answer -> send(sender, received.request(), true, received.topic(), answer));
      return true;
    }
    Query query = open.get(received.request());
    if (query != null
        && status.membership().contains(sender.id())
        && received.route().to().equals(status.self())) {
      query.answers.putIfAbsent(sender.id(), received.payload());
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
