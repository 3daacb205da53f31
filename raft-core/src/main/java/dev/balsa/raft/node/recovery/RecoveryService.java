// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.recovery;

import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.request.Delays;
import dev.balsa.raft.node.sched.HostFuture;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.RequestGate;
import dev.balsa.raft.node.storage.LogWorker;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What hosts ask each other to recover a group: a report of their replica, and of the source also
 * to begin the new founding. A host answers whether or not the group runs there.
 *
 * <p><b>Threads.</b> Any. Futures are completed by an apply worker.
 */
@NullMarked
public final class RecoveryService {

  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final byte[] REPORT = {};

  /** More questions are dropped, and the peer asks again. */
  private static final int MAX_WAITING = 4_096;

  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupTable<? extends RecoverableGroup> groups;
  private final LogWorker log;
  private final MemberId self;
  private final RequestGate waiting = new RequestGate(MAX_WAITING, 16 << 20);
  private final Map<RequestId, Survey> open = new ConcurrentHashMap<>();

  /** Has the source begin a new founding, if its log still ends with {@code last}. */
  private record Order(EntryId last, long term, Membership next) {
    byte[] encode() {
      byte[] members = MembershipCodec.encode(next);
      return ByteBuffer.allocate(3 * Long.BYTES + members.length)
          .putLong(last.term())
          .putLong(last.index())
          .putLong(term)
          .put(members)
          .array();
    }

    /** An older host takes the commit index of a corrupt source for that of its database. */
    boolean endsAtLast() {
      return next.branch().equals(Membership.Branch.NONE) || next.branch().last().equals(last);
    }

    static Order decode(byte[] bytes) {
      ByteBuffer in = ByteBuffer.wrap(bytes);
      return new Order(
          new EntryId(in.getLong(), in.getLong()), in.getLong(), ReplicaReport.membersAtEndOf(in));
    }
  }

  public RecoveryService(
      HostContext context,
      PeerDirectory peers,
      GroupTable<? extends RecoverableGroup> groups,
      LogWorker log) {
    this.context = context;
    this.peers = peers;
    this.groups = groups;
    this.log = log;
    this.self = context.identity.member();
  }

  /** See {@code RaftHost.planRecovery}. */
  public CompletableFuture<RecoveryPlan> plan(long group, long source) {
    CompletableFuture<RecoveryPlan> result = new HostFuture<>(context.threads::isNeededToStop);
    surveyAll(group, result, found -> result.complete(found.plan(source)));
    return result;
  }

  /** See {@code RaftHost.recover}. */
  public CompletableFuture<Founding> recover(RecoveryPlan plan) {
    CompletableFuture<Founding> result = new HostFuture<>(context.threads::isNeededToStop);
    Consumer<RecoveryPlanner> begin =
        found -> {
          ReplicaReport source = found.reports().get(plan.source());
          if (source != null && hasBegun(plan, source)) {
            follow(plan, REPORT, result);
            return;
          }
          found.requireCurrent(plan);
          long seed = self.incarnation() ^ context.clock.nanoTime();
          Membership next = found.nextMembers(plan, seed, peers.reports()::bootEpoch);
          Order order = new Order(plan.sourceReplica().last(), found.nextTerm(), next);
          follow(plan, order.encode(), result);
        };
    surveyAll(plan.group(), result, begin);
    return result;
  }

  /** See {@code RunningHost.unhealthyReplicas}. */
  public CompletableFuture<Map<Long, String>> unhealthy(long group, Set<Long> hosts) {
    CompletableFuture<Map<Long, String>> result = new HostFuture<>(context.threads::isNeededToStop);
    Set<Long> asked = new TreeSet<>(hosts);
    asked.removeIf(host -> host != self.id() && !context.transport.isReachable(host));
    Consumer<RecoveryPlanner> collect =
        found -> {
          Map<Long, String> problems = new TreeMap<>();
          found.unreachable().forEach(host -> problems.put(host, "it does not answer"));
          found.reports().forEach((host, report) -> problems.put(host, report.healthProblem()));
          problems.values().removeIf(String::isEmpty);
          result.complete(problems);
        };
    new Survey(group, asked, REPORT, result, collect).poll();
    return result;
  }

  private static boolean hasBegun(RecoveryPlan plan, ReplicaReport source) {
    return source.founding().supersedes(plan.superseded());
  }

  /** Asks the source until the new founding has committed an entry. */
  private void follow(RecoveryPlan plan, byte[] question, CompletableFuture<Founding> result) {
    Consumer<RecoveryPlanner> next =
        found -> {
          ReplicaReport source = found.reports().get(plan.source());
          if (source == null || !source.isUsable() || !hasBegun(plan, source)) {
            throw new OutcomeUnknownException(
                "host %s has not confirmed the recovery of group %s; see its log, and repeat the call"
                    .formatted(plan.source(), plan.group()));
          } else if (source.commit() > source.founding().index()) {
            result.complete(source.founding());
          } else if (source.isHalted()) {
            throw new OutcomeUnknownException(
                "the recovery of group %s has begun, and host %s is halted; it continues when you skip the entry on that host, or restart it with corrected code"
                    .formatted(plan.group(), plan.source()));
          } else {
            follow(plan, REPORT, result);
          }
        };
    Survey survey = new Survey(plan.group(), Set.of(plan.source()), question, result, next);
    survey.mayHaveEffect = true;
    survey.poll();
  }

  /** Asks every host that this one has heard from or of. */
  private void surveyAll(long group, CompletableFuture<?> result, Consumer<RecoveryPlanner> next) {
    Set<Long> hosts = new ConcurrentSkipListSet<>(peers.addresses().keySet());
    // This host may have missed their addition, and they may hold a quorum or a further log.
    hosts.addAll(peers.reports().ids());
    hosts.add(self.id());
    // Just after a start there are no addresses yet, and the plan must still warn of these hosts.
    RecoverableGroup own = groups.find(group);
    if (own != null) {
      own.status().membership().members().forEach(member -> hosts.add(member.id()));
    }
    Survey survey = new Survey(group, hosts, REPORT, result, next);
    survey.asksNamedHosts = true;
    survey.poll();
  }

  /** One question, repeated each tick to the hosts that have not answered. */
  private final class Survey {
    private final RequestId id = context.nextPollId();
    private final long begunNanos = context.clock.nanoTime();
    private final Map<Long, ReplicaReport> reports = new ConcurrentSkipListMap<>();
    private final long group;
    private final Set<Long> hosts;
    private final byte[] question;
    private final CompletableFuture<?> result;
    private final Consumer<RecoveryPlanner> next;
    private boolean mayHaveEffect;

    /** Whether the members that a running replica names are asked too. */
    private boolean asksNamedHosts;

    Survey(
        long group,
        Set<Long> hosts,
        byte[] question,
        CompletableFuture<?> result,
        Consumer<RecoveryPlanner> next) {
      this.group = group;
      this.hosts = hosts;
      this.question = question;
      this.result = result;
      this.next = next;
    }

    void poll() {
      open.remove(id);
      Map<Long, ReplicaReport> answered = new TreeMap<>(reports);
      for (ReplicaReport report : answered.values()) {
        if (asksNamedHosts && report.runs()) {
          report.members().members().forEach(member -> hosts.add(member.id()));
        }
      }
      List<Long> silent = hosts.stream().filter(host -> !answered.containsKey(host)).toList();
      Duration patience =
          silent.stream().anyMatch(host -> host == self.id() || context.transport.isReachable(host))
              ? context.options.requestTimeout()
              : context.options.tick().multipliedBy(context.options.electionTicks());
      try {
        if (result.isDone()) {
          return;
        } else if (silent.isEmpty()
            || context.clock.nanoTime() - begunNanos >= patience.toNanos()) {
          next.accept(new RecoveryPlanner(group, answered, silent, context.options.checkQuorum()));
        } else {
          CompletableFuture<?> tick = nextTick();
          open.put(id, this);
          silent.forEach(this::ask);
          var _ = tick.whenComplete((none, failure) -> poll());
        }
      } catch (RuntimeException e) {
        result.completeExceptionally(
            mayHaveEffect && e instanceof RefusedException
                ? new OutcomeUnknownException(
                    "this host has stopped waiting; repeat the call on another host")
                : e);
      }
    }

    private void ask(long host) {
      if (host == self.id()) {
        answer(group, question, report -> reports.put(host, report));
      } else {
        peers.onStranger(host); // dials a host that has connected, and is in no configuration here
        send(group, new MemberId(host, 0), id, false, question);
      }
    }
  }

  /** Timers belong to groups, and the one to recover need not run here. */
  private CompletableFuture<?> nextTick() {
    CompletableFuture<?> tick = new CompletableFuture<>();
    for (RecoverableGroup any : groups.all()) {
      Delays delays = any.delays();
      if (delays.add(Delays.Kind.INTERNAL, any.health(), any::isOut, context.options.tick(), tick)
          == null) {
        return tick;
      }
    }
    throw new RefusedException(new Refusal(Refusal.Reason.STOPPED, 0));
  }

  public void onMessage(long group, MemberQuery message) {
    MemberId from = message.route().from();
    Survey survey = open.get(message.request());
    try {
      if (!message.isAnswer()) {
        // A removed host must not take a group's quorum away.
        if (peers.addresses().containsKey(from.id())) {
          answer(
              group,
              message.payload(),
              report -> send(group, from, message.request(), true, report.encode()));
        }
      } else if (survey != null
          && survey.hosts.contains(from.id())
          && message.route().to().equals(self)) {
        survey.reports.put(from.id(), ReplicaReport.decode(from, message.payload()));
      }
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      LOG.debug("group {}: dropped a malformed message of member {}", group, from, e);
    }
  }

  private void answer(long id, byte[] question, Consumer<ReplicaReport> reply) {
    Order order = question.length == 0 ? null : Order.decode(question);
    if (waiting.maybeEnter(question.length)) {
      log.changes()
          .between(
              () -> {
                waiting.leave(question.length);
                lookUp(id, order, reply);
              });
    }
  }

  /** Called by the log worker. */
  private void lookUp(long id, @Nullable Order order, Consumer<ReplicaReport> reply) {
    RecoverableGroup group = groups.find(id);
    if (group != null && group.isOut()) {
      Status status = group.status();
      reply.accept(
          ReplicaReport.ofStopped(
              self, status.membership(), status.last(), status.hardState(), "it has failed"));
    } else if (group != null) {
      group.post(() -> reply.accept(carryOut(order, group.recovery())));
    } else if (!context.state.stopping) {
      try {
        reply.accept(ReplicaReport.ofStored(self, context.storage.recover(id)));
      } catch (IOException e) {
        LOG.warn("cannot read the log of group {}", id, e);
      }
    }
  }

  private ReplicaReport carryOut(@Nullable Order order, GroupRecovery replica) {
    ReplicaReport now = ReplicaReport.ofRunning(replica);
    // A delayed or repeated order finds another last entry, as does one for a group that has
    // elected a leader since.
    if (order != null
        && now.last().equals(order.last())
        && now.isUsable()
        && (!now.isCorrupt() || order.endsAtLast())
        && order.term() > now.term()
        && order.next().founding().supersedes(now.founding())
        && order.next().founding().index() - 1 > now.highestIndex()
        && order.next().isSoleVoter(self.id())
        && order.next().binds(self)) {
      replica.begin(order.next(), order.term());
    }
    return ReplicaReport.ofRunning(replica);
  }

  private void send(long group, MemberId to, RequestId id, boolean isAnswer, byte[] payload) {
    context.transport.send(
        group, new MemberQuery(new Route(self, to), id, isAnswer, Topics.RECOVERY, payload));
    context.transport.flush();
  }
}
