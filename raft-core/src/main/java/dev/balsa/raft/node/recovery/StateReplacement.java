// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.recovery;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.StateFence;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.durable.CheckpointServer;
import dev.balsa.raft.node.repair.StateRepair;
import dev.balsa.raft.node.request.ReplaceAsk;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.node.snapshot.GroupSnapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What members ask each other about replacing a state. The operator's request discards this
 * member's state only once another voter has answered that it can supply one, and a member that has
 * received a corrupt checkpoint notifies its sender.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class StateReplacement implements GroupPart {
  /** Why the operator's request discards a state. */
  public static final StateFence.Reason REQUESTED =
      new StateFence.Reason(false, "the operator has asked to replace the state");

  // A question is its kind, a member's id and an index. These numbers are part of the protocol.
  private static final byte CAN_SUPPLY = 1;
  private static final byte CHECKPOINT_CORRUPT = 2;
  private static final int QUESTION_BYTES = 1 + 2 * Long.BYTES;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final GroupSnapshots snapshots;
  private final StateRepair repair;

  /** They share one outcome. Bounded by the request gate. */
  private final List<ReplaceAsk> asks = new ArrayList<>(0);

  private @Nullable Poll<byte[]> query;

  public StateReplacement(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      MemberQueries queries,
      GroupSnapshots snapshots,
      StateRepair repair) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.snapshots = snapshots;
    this.repair = repair;
    queries.answer(Topics.STATE_SUPPLY, this::onQuestion);
    snapshots.onRejection(this::onRejected);
  }

  /**
   * The same as {@link #obstacle} for a failed group, which cannot ask its peers. For any thread.
   */
  public static @Nullable Refusal obstacleAfterFailure(HostContext context, Status status) {
    Refusal obstacle = obstacle(status);
    boolean hasPeer =
        Arrays.stream(status.membership().voters().toArray())
            .anyMatch(id -> id != status.self().id() && context.transport.isReachable(id));
    return obstacle != null || hasPeer
        ? obstacle
        : invalid(status, "no other voter is reachable to supply the state; start one");
  }

  /** Why a member with this status cannot replace its state; null if it may try. */
  private static @Nullable Refusal obstacle(Status status) {
    long self = status.self().id();
    if (!status.membership().contains(self)) {
      return new Refusal(Refusal.Reason.NOT_A_MEMBER, status.leader());
    }
    if (status.membership().isSoleVoter(self)) {
      return invalid(status, "no other voter can supply the state; add one, or restore a backup");
    }
    return null;
  }

  private static Refusal invalid(Status status, String detail) {
    return new Refusal(Refusal.Reason.INVALID_CHANGE, status.leader(), detail);
  }

  public void onAsk(ReplaceAsk ask) {
    asks.add(ask);
    if (group.isOut()) {
      refuse(new Refusal(Refusal.Reason.STOPPED, 0));
    } else if (asks.size() == 1) {
      begin(core.status());
    }
  }

  private void begin(Status status) {
    Refusal obstacle = obstacle(status);
    if (obstacle != null) {
      refuse(obstacle);
    } else if (group.health().stateFence().reason() != null) {
      end(ask -> ask.succeed(null));
    } else if (snapshots.keepsUnrecoveredWrites() && status.leader() != 0) {
      // Another founding answers no question, but its leader has already offered its state.
      repair.discard(REQUESTED, this::onRecorded);
    } else {
      query = open(CAN_SUPPLY, status.self().id(), status.hardState().commit());
      long timeout = context.options.requestTimeout().dividedBy(context.options.tick());
      query.schedule(group.ticks(), 0, timeout).ask(status.membership(), group.ticks());
    }
  }

  private Poll<byte[]> open(byte kind, long member, long index) {
    return queries.open(
        Topics.STATE_SUPPLY,
        ByteBuffer.allocate(QUESTION_BYTES).put(kind).putLong(member).putLong(index).array());
  }

  private void onRejected(long sender, long index) {
    // If this is lost, the next rejection repeats it.
    Poll<byte[]> notice = open(CHECKPOINT_CORRUPT, sender, index);
    notice.ask(core.status().membership(), group.ticks());
    notice.close();
  }

  private void onQuestion(long from, byte[] question, Consumer<byte[]> reply) {
    if (question.length != QUESTION_BYTES) {
      return;
    }
    ByteBuffer in = ByteBuffer.wrap(question);
    byte kind = in.get();
    long member = in.getLong();
    long index = in.getLong();
    CheckpointServer checkpoints = snapshots.checkpoints();
    if (kind == CAN_SUPPLY && canSupply(index)) {
      reply.accept(new byte[0]);
    } else if (kind == CHECKPOINT_CORRUPT
        && member == core.status().self().id()
        && checkpoints != null) {
      checkpoints.onRejected(index);
    }
  }

  /**
   * A member with a request of its own says no, so that of all members asked at once the last one
   * keeps its state. One that is about to halt does not reach the index.
   */
  private boolean canSupply(long index) {
    group.health().observe(core);
    return asks.isEmpty()
        && group.condition().permits(Use.SUPPLY_STATE)
        && core.status().appliedIndex() >= index
        && snapshots.supply().isAllowed();
  }

  @Override
  public long dueTick() {
    return query == null ? NEVER : EACH_TICK;
  }

  @Override
  public void onTick(long now) {
    Poll<byte[]> asking = query;
    if (asking == null) {
      return;
    }
    Status status = core.status();
    if (asking.answers.keySet().stream().anyMatch(status.membership().voters()::contains)) {
      closeQuery();
      if (group.health().stateFence().reason() == null) {
        repair.discard(REQUESTED, this::onRecorded);
      } else {
        end(ask -> ask.succeed(null));
      }
    } else if (asking.isOverdue(now)) {
      refuse(
          new Refusal(
              Refusal.Reason.TIMED_OUT,
              status.leader(),
              "no other voter has answered that it can supply the state; they are down, behind, halted, odd or being repaired. Nothing was changed"));
    } else {
      asking.ask(status.membership(), now);
    }
  }

  private void onRecorded(@Nullable IOException failure) {
    if (failure == null) {
      end(ask -> ask.succeed(null));
    } else {
      endUnknown("the state is being replaced, but a restart would undo that: " + failure);
    }
  }

  @Override
  public void stop() {
    if (query == null) {
      endUnknown("the node stopped before the request was recorded; repeat it after the start");
    } else {
      refuse(new Refusal(Refusal.Reason.STOPPED, 0));
    }
  }

  private void endUnknown(String why) {
    end(ask -> ask.endUnknown(why));
  }

  private void refuse(Refusal refusal) {
    end(ask -> ask.refuse(refusal));
  }

  private void end(Consumer<ReplaceAsk> ending) {
    closeQuery();
    for (ReplaceAsk ask : asks) {
      group.applies().add(Task.of(() -> ending.accept(ask)));
    }
    asks.clear();
  }

  private void closeQuery() {
    if (query != null) {
      query.close();
      query = null;
    }
  }
}
