// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.network;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.network.Interference.Cause;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.DelayQueue;
import java.util.concurrent.Delayed;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Carries messages between nodes and clients. Between nodes it takes time, loses, repeats and
 * parts. Services are reached with latency but without faults, and clients at once, as in
 * Maelstrom.
 *
 * <p><b>Threads.</b> Any; each message arrives on the one thread that runs {@link #run}.
 */
public final class MessageNetwork implements Network, Runnable {
  private record Parcel(long due, long number, Envelope message, Journal.Entry entry, int bytes)
      implements Delayed {
    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(due - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      Parcel that = (Parcel) other;
      int byTime = Long.compare(due - that.due, 0);
      return byTime != 0 ? byTime : Long.compare(number, that.number);
    }
  }

  /** Beyond this much in flight, nodes that send are made to wait. */
  private static final long MAX_IN_FLIGHT_BYTES = 32 << 20;

  private static final int PARCEL_OVERHEAD_BYTES = 512;

  private final Set<String> services = ConcurrentHashMap.newKeySet();
  private final AtomicLong inFlightBytes = new AtomicLong();
  private final AtomicLong receivedBetween = new AtomicLong();
  private final DelayQueue<Parcel> parcels = new DelayQueue<>();
  private final Journal journal = new Journal();
  private final Interference interference = new Interference();
  private final Traffic traffic = new Traffic();
  private final Map<String, Consumer<Envelope>> receivers = new ConcurrentHashMap<>();
  private final Set<String> nodes;
  private final Latency latency;
  private final RandomGenerator random;
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong between = new AtomicLong();
  private final AtomicLong received = new AtomicLong();
  private final AtomicLong lost = new AtomicLong();
  private volatile Consumer<Envelope> onSend = message -> {};
  private volatile Consumer<Envelope> onReceive = message -> {};
  private volatile double loss;
  private volatile double repetition;

  /**
   * A whole network.
   *
   * @param nodes the names of those that are nodes; all others are clients
   * @param latency how long messages between nodes take
   * @param random what decides; used under a lock
   */
  public MessageNetwork(Set<String> nodes, Latency latency, RandomGenerator random) {
    this.nodes = Set.copyOf(nodes);
    this.latency = latency;
    this.random = random;
  }

  @Override
  public void onSend(Consumer<String> told) {
    onSend = message -> told.accept(message.toLine());
  }

  @Override
  public void onReceive(Consumer<String> told) {
    onReceive = message -> told.accept(message.toLine());
  }

  /** Who gets what is sent to {@code name}; must not block. */
  public void connect(String name, Consumer<Envelope> receiver) {
    receivers.put(name, receiver);
  }

  /** Connects a service, whose messages have latency and count as traffic between servers. */
  public void connectService(String name, Consumer<Envelope> receiver) {
    services.add(name);
    connect(name, receiver);
  }

  /** Whether this is a node, running or not, a service or a client. */
  public boolean knows(String name) {
    return nodes.contains(name) || receivers.containsKey(name);
  }

  /** Whether this is a node or a service. */
  public boolean isServer(String name) {
    return nodes.contains(name) || services.contains(name);
  }

  /** Whether senders should wait, so that a flood cannot exhaust the heap. */
  public boolean isCongested() {
    return inFlightBytes.get() > MAX_IN_FLIGHT_BYTES;
  }

  /** What is sent to {@code name} from now on finds nobody. */
  public void disconnect(String name) {
    receivers.remove(name);
  }

  @Override
  public Interference interference() {
    return interference;
  }

  @Override
  public Traffic traffic() {
    return traffic;
  }

  @Override
  public void cut(Cause cause, Set<Link> links) {
    interference.cut(cause, links);
  }

  @Override
  public void lose(double share) {
    loss = share;
  }

  @Override
  public void repeat(double share) {
    repetition = share;
  }

  @Override
  public boolean canRepeat() {
    return true;
  }

  /** Sends a message. */
  public void send(Envelope message) {
    send(message, 0);
  }

  /** Sends a message whose line had this length, which counts toward {@link #isCongested}. */
  public void send(Envelope message, int lineBytes) {
    int bytes = lineBytes + PARCEL_OVERHEAD_BYTES;
    long number = sent.incrementAndGet();
    Journal.Entry entry =
        journal.add(message.source(), message.destination(), message.body().path("type").asText());
    onSend.accept(message);
    if (!isBetweenServers(message)) {
      enqueue(new Parcel(System.nanoTime(), number, message, entry, bytes));
      return;
    }
    between.incrementAndGet();
    boolean canFail = isBetweenNodes(message);
    synchronized (random) {
      if (canFail && random.nextDouble() < loss) {
        countEffect(Cause.LOSS, message);
        lost.incrementAndGet();
        return;
      }
      int copies = canFail && random.nextDouble() < repetition ? 2 : 1;
      if (copies > 1) {
        countEffect(Cause.DUPLICATION, message);
      }
      for (int i = 0; i < copies; i++) {
        enqueue(
            new Parcel(System.nanoTime() + latency.draw(random), number, message, entry, bytes));
      }
    }
  }

  /** Losing or repeating a message changes nothing if it could not have arrived anyway. */
  private void countEffect(Cause cause, Envelope message) {
    if (receivers.containsKey(message.destination()) && !interference.isCut(linkOf(message))) {
      interference.count(cause);
    }
  }

  private static Link linkOf(Envelope message) {
    return new Link(message.source(), message.destination());
  }

  private void enqueue(Parcel parcel) {
    inFlightBytes.addAndGet(parcel.bytes());
    parcels.add(parcel);
  }

  private boolean isBetweenServers(Envelope message) {
    return isServer(message.source()) && isServer(message.destination());
  }

  private boolean isBetweenNodes(Envelope message) {
    return nodes.contains(message.source()) && nodes.contains(message.destination());
  }

  /** Delivers until interrupted. What a cut finds on the way does not arrive. */
  @Override
  public void run() {
    try {
      while (true) {
        deliver(parcels.take());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void deliver(Parcel parcel) {
    inFlightBytes.addAndGet(-parcel.bytes());
    Envelope message = parcel.message();
    Consumer<Envelope> receiver = receivers.get(message.destination());
    Link link = linkOf(message);
    if (receiver == null || interference.isCut(link)) {
      if (receiver != null) {
        interference.countIfCut(link);
      }
      lost.incrementAndGet();
      return;
    }
    received.incrementAndGet();
    if (isBetweenServers(message)) {
      receivedBetween.incrementAndGet();
    }
    if (isBetweenNodes(message)) {
      traffic.onDelivered(link);
    }
    parcel.entry().arrived();
    onReceive.accept(message);
    receiver.accept(message);
  }

  @Override
  public Journal journal() {
    return journal;
  }

  /** Under Maelstrom's names. */
  @Override
  public void report(ObjectNode report, int operations) {
    int divisor = Math.max(1, operations);
    count(report, "all", sent.get(), received.get())
        .put("lost-count", lost.get())
        .put("msgs-per-op", (double) sent.get() / divisor);
    count(report, "clients", sent.get() - between.get(), received.get() - receivedBetween.get());
    count(report, "servers", between.get(), receivedBetween.get())
        .put("msgs-per-op", (double) between.get() / divisor);
    report.put("valid?", true);
  }

  private static ObjectNode count(ObjectNode report, String name, long sends, long receipts) {
    ObjectNode counts = report.putObject(name);
    return counts.put("send-count", sends).put("recv-count", receipts).put("msg-count", sends);
  }
}
