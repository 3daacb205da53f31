// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.simulator.time.Scheduler;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * The wires: what is put on one arrives later, or never, or twice, or after what was sent behind
 * it.
 */
public final class SimulatedNetwork {
  /** What stands at a wire's end. */
  public interface Endpoint {
    /** A frame arrives. */
    void deliver(Frame frame);

    /** Which run of the member this is; 0 while it is down. */
    int boot();
  }

  /** What can happen to a single frame. */
  public enum Mishap {
    LOSS,
    DUPLICATE,
    /** It arrives a second time much later, across restarts of both ends. */
    STRAY,
    /** It arrives with a bit changed. */
    CORRUPTION,
    /** A piece of a snapshot breaks off its transfer. */
    BROKEN_TRANSFER
  }

  /** The longest time on the way in a healthy network. */
  public static final long HEALTHY_DELAY_NANOS = 500_000;

  private static final long MIN_DELAY_NANOS = 50_000;

  /** The way from one member to another; the way back is another. */
  private static final class Wire {
    /** How many faults have cut it. */
    private int cuts;

    /** How many connections over it have ended otherwise than with a process. */
    private int resets;

    /** How often it was cut or mended. */
    private int changes;

    private boolean flaps;
    private boolean dropsLarge;
    private long lastArrival;

    /** The last arrival of the frames that overtake entries. */
    private long lastUrgentArrival;

    private long latencyNanos;
    private final LinkQueue queue;

    Wire(Scheduler scheduler) {
      queue = new LinkQueue(scheduler);
    }
  }

  private static final long MAX_STRAY_NANOS = 30_000_000_000L;
  private static final long MAX_REPLAY_NANOS = 1_000_000_000L;
  private static final long MAX_PIECE_NANOS = 40_000_000;

  private static final int HISTORY = 1_250;

  /**
   * One in how many frames is remembered. Prime: a round of heartbeats and answers among five has
   * eight frames, and of each round the same one would be remembered.
   */
  private static final int REMEMBERED = 7;

  private final Scheduler scheduler;
  private final SeededRandom chance;
  private final Trace trace;

  /** By id, and the way from one to another by both; they grow as members come. */
  private Endpoint[] endpoints = {};

  private Wire[][] wires = {};
  private boolean[] clogged = {};

  /** What waits at the ends of clogged wires. */
  private final List<Runnable> heldUp = new ArrayList<>();

  /** Some of the last frames that were sent, from which old ones are replayed. */
  private final Frame[] history = new Frame[HISTORY];

  private long sent;

  /** One in how many frames meets each mishap that is on. */
  private final Map<Mishap, Long> mishaps = new EnumMap<>(Mishap.class);

  private long maxDelayNanos = HEALTHY_DELAY_NANOS;
  private boolean isOrdered = true;
  private final StaleReplies staleReplies;

  /** Called for each piece of a snapshot that is corrupted; null while none are. */
  private Runnable onCorruptTransfer;

  private boolean hasSlowTransfers;
  private BiPredicate<Message, Frame> filter;
  private Runnable onCutsChanged = () -> {};

  /** The members that send nothing and close nothing. */
  private final BitSet silent = new BitSet();

  public SimulatedNetwork(Scheduler scheduler, SeededRandom chance, Trace trace) {
    this.scheduler = scheduler;
    this.chance = chance.fork("network");
    this.staleReplies = new StaleReplies(this, chance.fork("stale replies"));
    this.trace = trace;
  }

  /** Puts a member at its place; ids are small and come in order. */
  public void attach(long id, Endpoint endpoint) {
    int size = (int) id + 1;
    endpoints = Arrays.copyOf(endpoints, size);
    clogged = Arrays.copyOf(clogged, size);
    wires = Arrays.copyOf(wires, size);
    for (int from = 0; from < size; from++) {
      Wire[] known = wires[from] == null ? new Wire[0] : wires[from];
      wires[from] = Arrays.copyOf(known, size);
      for (int to = known.length; to < size; to++) {
        wires[from][to] = new Wire(scheduler);
      }
    }
    endpoints[(int) id] = endpoint;
  }

  /** From now on one in so many frames meets this mishap; none if 0. */
  public void set(Mishap mishap, long oneIn) {
    mishaps.compute(mishap, (key, before) -> oneIn == 0 ? null : oneIn);
  }

  public boolean has(Mishap mishap) {
    return mishaps.containsKey(mishap);
  }

  /** Draws whether the current frame meets this mishap. */
  boolean draw(Mishap mishap) {
    return chance.oneIn(mishaps.getOrDefault(mishap, 0L));
  }

  public void setMaxDelay(long nanos) {
    maxDelayNanos = nanos;
  }

  /** Whether frames never overtake each other. */
  public void setOrdered(boolean ordered) {
    isOrdered = ordered;
  }

  /** Frames arrive soon, once and in order again. */
  public void resetConditions() {
    mishaps.clear();
    maxDelayNanos = HEALTHY_DELAY_NANOS;
    isOrdered = true;
  }

  /** Nothing befalls frames any more, and those that are held up arrive. Cuts stay. */
  public void heal() {
    resetConditions();
    Arrays.fill(clogged, false);
    release();
  }

  /** Whether frames arrive soon, once and in order, unless their wire is cut. */
  public boolean isHealthy() {
    return mishaps.isEmpty()
        && maxDelayNanos == HEALTHY_DELAY_NANOS
        && isOrdered
        && !staleReplies.holdsBack()
        && filter == null;
  }

  private Wire wire(long from, long to) {
    return wires[(int) from][(int) to];
  }

  /** Cuts the way from one member to another; the way back is another. */
  public void cut(long from, long to) {
    wire(from, to).cuts++;
    wire(from, to).changes++;
    onCutsChanged.run();
  }

  /** Takes back one cut. */
  public void mend(long from, long to) {
    wire(from, to).cuts--;
    wire(from, to).changes++;
    onCutsChanged.run();
  }

  /** Runs the action after each {@link #cut} and {@link #mend}. */
  public void onCutsChanged(Runnable action) {
    onCutsChanged = action;
  }

  /** The links that are cut, such as "m1↔m2 m3→m1"; empty if there is none. */
  public String describeCuts() {
    List<String> links = new ArrayList<>();
    for (int from = 1; from < wires.length; from++) {
      for (int to = 1; to < wires.length; to++) {
        boolean isBothWays = wire(to, from).cuts > 0;
        if (wire(from, to).cuts > 0 && (from < to || !isBothWays)) {
          links.add("m" + from + (isBothWays ? "↔m" : "→m") + to);
        }
      }
    }
    return String.join(" ", links);
  }

  /** Ends the connections between these two: what is on its way is lost. */
  public void reset(long one, long other) {
    wire(one, other).resets++;
    wire(other, one).resets++;
  }

  /** From now on a member's wires lose half of everything, or do no more. */
  public void flap(long id, boolean flaps) {
    for (int other = 0; other < wires.length; other++) {
      wire(id, other).flaps = flaps;
      wire(other, id).flaps = flaps;
    }
  }

  /**
   * Limits the bandwidth of both ways between two members, and adds latency. With 0 and 0 the link
   * is as before, and what was queued on it is lost with the connection.
   */
  public void throttle(long one, long other, long bytesPerSecond, long latencyNanos) {
    for (Wire wire : List.of(wire(one, other), wire(other, one))) {
      wire.queue.limit(bytesPerSecond);
      wire.latencyNanos = latencyNanos;
      if (bytesPerSecond == 0 && latencyNanos == 0 && wire.lastArrival > scheduler.now()) {
        wire.resets++;
        wire.queue.clear();
        wire.lastArrival = 0;
        wire.lastUrgentArrival = 0;
      }
    }
  }

  /** So many bytes wait for the link and occupy it. They delay all that follows them. */
  LinkQueue.Slot occupy(long from, long to, long bytes) {
    return wire(from, to).queue.add(bytes, false);
  }

  /** Whether more waits for this link than its window holds. */
  boolean hasQueue(long from, long to) {
    return wire(from, to).queue.exceedsWindow();
  }

  /** While a member is silent, a fetch from it does not notice that its link is cut. */
  public void setSilent(long id, boolean isSilent) {
    silent.set((int) id, isSilent);
  }

  boolean isSilent(long id) {
    return silent.get((int) id);
  }

  /** Shows the filter each message that is sent, and loses those that it rejects; null to end. */
  public void filter(BiPredicate<Message, Frame> newFilter) {
    filter = newFilter;
  }

  boolean passes(Message message, Frame frame) {
    return (filter == null || filter.test(message, frame))
        && !(dropsLarge(frame.from(), frame.to()) && isLarge(message));
  }

  /** Sets whether one direction drops {@linkplain #isLarge large frames} and stalls snapshots. */
  public void dropLarge(long from, long to, boolean drops) {
    wire(from, to).dropsLarge = drops;
  }

  boolean dropsLarge(long from, long to) {
    return wire(from, to).dropsLarge;
  }

  /** Simulated commands are hardly longer than a heartbeat, so any entry makes a frame large. */
  public static boolean isLarge(Message message) {
    return message instanceof AppendEntries append && !append.entries().isEmpty();
  }

  /** From now on what a member is sent is held up, or that arrives at last. */
  public void clog(long id, boolean isClogged) {
    clogged[(int) id] = isClogged;
    if (!isClogged) {
      release();
    }
  }

  private void release() {
    List<Runnable> waiting = List.copyOf(heldUp);
    heldUp.clear();
    waiting.forEach(Runnable::run);
  }

  /** Lets frames that were sent once arrive again within a second, chosen among the last ones. */
  public void replay(SeededRandom own, int count) {
    int known = (int) Math.min((sent + REMEMBERED - 1) / REMEMBERED, HISTORY);
    for (int i = 0; i < Math.min(count, sent); i++) {
      Frame old = history[own.below(known)];
      scheduler.after(own.between(0, MAX_REPLAY_NANOS), () -> deliver(old));
    }
  }

  /** Whether frames get through both ways. */
  public boolean isConnected(long one, long other) {
    return wire(one, other).cuts == 0 && wire(other, one).cuts == 0;
  }

  /** Changes whenever the way from one member to another is cut, mended or reset. */
  public long linkState(long from, long to) {
    return (long) wire(from, to).changes + wire(from, to).resets;
  }

  /** Tells one connection between these two from an earlier one; 0 while the other is down. */
  long connection(long from, long to) {
    int boot = boot(to);
    return boot == 0 ? 0 : ((long) wire(from, to).resets << 32) + boot;
  }

  /** Which run of the member there is, 0 if it is down. */
  int boot(long id) {
    return endpoints[(int) id].boot();
  }

  /** How long something takes on its way now. */
  long drawDelay() {
    return chance.between(MIN_DELAY_NANOS, maxDelayNanos);
  }

  /** From now on pieces of snapshots take long, or no more. */
  public void slowTransfers(boolean slow) {
    hasSlowTransfers = slow;
  }

  /** How long the next step of a snapshot's transfer takes. */
  long drawTransferDelay() {
    return drawDelay() + (hasSlowTransfers ? chance.between(0, MAX_PIECE_NANOS) : 0);
  }

  /** From now on a bit flips in a quarter of all pieces of snapshots; null to end that. */
  public void corruptTransfers(Runnable onEach) {
    onCorruptTransfer = onEach;
  }

  void maybeCorrupt(byte[] piece, int length) {
    if (onCorruptTransfer != null && chance.oneIn(4)) {
      piece[chance.below(length)] ^= (byte) (1 << chance.below(Byte.SIZE));
      onCorruptTransfer.run();
    }
  }

  public StaleReplies staleReplies() {
    return staleReplies;
  }

  /** The frame arrives ahead of any reply to what is sent now. */
  void deliverSoon(Frame frame) {
    deliverAfter(MIN_DELAY_NANOS, frame);
  }

  /** The frame arrives then, whatever has become of its connection. */
  public void deliverAfter(long delayNanos, Frame frame) {
    scheduler.after(delayNanos, () -> deliver(frame));
  }

  /** Puts a frame on the wire. On a throttled one, an urgent frame overtakes those that are not. */
  void send(Frame frame, boolean isUrgent) {
    if (sent % REMEMBERED == 0) {
      history[(int) (sent / REMEMBERED % HISTORY)] = frame;
    }
    sent++;
    Wire wire = wire(frame.from(), frame.to());
    if (wire.cuts > 0) {
      return;
    }
    if (draw(Mishap.LOSS) || wire.flaps && chance.oneIn(2)) {
      trace.note("lost", frame.from(), frame.to(), "to m" + frame.to());
      return;
    }
    Frame arriving = draw(Mishap.CORRUPTION) ? damaged(frame) : frame;
    deliverLater(wire, arriving, isUrgent);
    if (draw(Mishap.DUPLICATE)) {
      deliverLater(wire, frame, isUrgent);
    }
    if (draw(Mishap.STRAY)) {
      long delay = chance.between(maxDelayNanos, MAX_STRAY_NANOS);
      scheduler.after(delay, () -> deliver(frame));
    }
  }

  private void deliver(Frame frame) {
    endpoints[(int) frame.to()].deliver(frame);
  }

  private Frame damaged(Frame frame) {
    byte[] damaged = frame.bytes().clone();
    int bit = chance.below(damaged.length * Byte.SIZE);
    damaged[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
    return new Frame(frame.from(), frame.to(), damaged);
  }

  private void deliverLater(Wire wire, Frame frame, boolean isUrgent) {
    long now = scheduler.now();
    LinkQueue.Slot slot = wire.queue.add(frame.bytes().length, isUrgent);
    // Keeps later frames behind those that this one has delayed.
    wire.lastArrival += slot.imposedNanos;
    boolean overtakes = isUrgent && wire.queue.isLimited();
    long arrival = now + drawDelay() + wire.latencyNanos + slot.waitNanos;
    if (isOrdered) {
      arrival = Math.max(arrival, (overtakes ? wire.lastUrgentArrival : wire.lastArrival) + 1);
    }
    if (isUrgent) {
      wire.lastUrgentArrival = Math.max(arrival, wire.lastUrgentArrival);
    }
    wire.lastArrival = Math.max(arrival, wire.lastArrival);
    int senderBoot = boot(frame.from());
    long connection = connection(frame.from(), frame.to());
    scheduler.after(arrival - now, () -> arrive(wire, slot, senderBoot, connection, frame));
  }

  private void arrive(
      Wire wire, LinkQueue.Slot slot, int senderBoot, long connection, Frame frame) {
    long addedNanos = slot.takeAddedNanos();
    if (addedNanos > 0) {
      scheduler.after(addedNanos, () -> arrive(wire, slot, senderBoot, connection, frame));
      return;
    }
    if (clogged[(int) frame.to()]) {
      heldUp.add(() -> arrive(wire, slot, senderBoot, connection, frame));
      return;
    }
    // A connection ends with either process; only strays outlive it.
    if (boot(frame.from()) == senderBoot
        && connection(frame.from(), frame.to()) == connection
        && wire.cuts == 0) {
      deliver(frame);
    }
  }
}
