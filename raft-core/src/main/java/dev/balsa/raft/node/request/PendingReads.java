// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.ReadState;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RequestId;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;

/**
 * Reads on their way to an index: all that wait in one turn share one request to the core. One that
 * the core refuses is asked again, which harms nobody, until its time is over.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
public final class PendingReads {
  private final HostContext context;
  private final GroupCore core;
  private final Endings<?> endings;

  /** Asked at the core, which answers each exactly once, by sequence number. */
  private final TreeMap<Long, ReadBatch> asked = new TreeMap<>();

  /** Invariant: by deadline, as is each batch; only the first is looked at with a tick. */
  private List<Read<?>> waiting = new ArrayList<>();

  private long lastSequence;
  private RequestId lastProbe;

  /** Nobody answers reads; tried again at the next tick that is told, or change of leader. */
  private boolean isHeld;

  /** Held because nobody leads: no tick changes that. */
  private boolean awaitsLeader;

  public PendingReads(HostContext context, GroupCore core, Endings<?> endings) {
    this.context = context;
    this.core = core;
    this.endings = endings;
    this.lastSequence = context.usedSequence.get();
  }

  public void add(Read<?> read) {
    waiting.add(read);
  }

  public boolean isIdle() {
    return waiting.isEmpty() && asked.isEmpty();
  }

  /** Whether something waits for the next tick to be tried again. */
  public boolean isHeld() {
    return isHeld && !awaitsLeader && !waiting.isEmpty();
  }

  /** Whether something waits that {@link #flush} would try. */
  public boolean canFlush() {
    return !waiting.isEmpty() && !isHeld && core.prepareRead();
  }

  /** Asks for all that wait. Not earlier than they came: the index must be of a later moment. */
  public void flush() {
    if (!canFlush()) {
      return;
    }
    long sequence = lastSequence + 1;
    Refusal refusal = core.readIndex(new RequestId(context.identity.bootEpoch(), sequence));
    if (refusal != null && core.isStateLost()) {
      // The repair may take far longer than the timeout, and another member can answer now.
      endings.refuse(new ReadBatch(waiting), refusal);
      waiting = new ArrayList<>();
      return;
    }
    if (refusal != null) {
      isHeld = true;
      awaitsLeader = refusal.reason() == Refusal.Reason.NO_LEADER;
      return;
    }
    lastSequence = sequence;
    asked.put(sequence, new ReadBatch(waiting));
    waiting = new ArrayList<>();
    context.metrics.readBatches.add(1);
  }

  /**
   * Asks for an index that no read waits for. A leader sends heartbeats at once then, and a
   * follower a message that its leader answers. Returns whether it was asked.
   */
  public boolean probe() {
    lastProbe = new RequestId(context.identity.bootEpoch(), ++lastSequence);
    return core.readIndex(lastProbe) == null;
  }

  /** Whether this is the latest probe. */
  public boolean isProbe(RequestId request) {
    return request.equals(lastProbe);
  }

  /** The answer has come: returns the reads that it is for if they may be served. */
  public ReadBatch onReadState(ReadState state) {
    ReadBatch batch = asked.remove(state.request().sequence());
    if (batch == null || state.refusal() == null) {
      return batch;
    }
    batch.reads().addAll(waiting);
    waiting = batch.reads();
    // An older batch may have come back before this one, and would not end in time behind it.
    waiting.sort(Comparator.comparingLong(read -> read.deadline));
    // A change of leader may already have brought the next one. Anything else takes time.
    if (state.refusal().reason() != Refusal.Reason.LEADER_CHANGED) {
      isHeld = true;
      awaitsLeader = false;
    }
    return null;
  }

  public void onLeaderChanged() {
    isHeld = false;
  }

  /** One tick has passed. */
  public void onTick(long now) {
    isHeld = false;
    expire(waiting, now);
    // The core gives up only after an election timeout, which may end long after theirs.
    for (Iterator<ReadBatch> batches = asked.values().iterator(); batches.hasNext(); ) {
      List<Read<?>> reads = batches.next().reads();
      expire(reads, now);
      if (reads.isEmpty()) {
        batches.remove();
      }
    }
  }

  private void expire(List<Read<?>> reads, long now) {
    int over = 0;
    while (over < reads.size() && reads.get(over).deadline <= now) {
      over++;
    }
    if (over == 0) {
      return;
    }
    List<Read<?>> late = reads.subList(0, over);
    Refusal refusal = Refusals.readExpired(context.options, core);
    endings.refuse(new ReadBatch(new ArrayList<>(late)), refusal);
    late.clear();
  }

  /** Ends all: the node stops, or no answer can be expected. */
  public void stop(Refusal refusal) {
    context.usedSequence.accumulateAndGet(lastSequence, Math::max);
    endings.refuse(new ReadBatch(waiting), refusal);
    waiting = new ArrayList<>();
    asked.values().forEach(batch -> endings.refuse(batch, refusal));
    asked.clear();
  }
}
