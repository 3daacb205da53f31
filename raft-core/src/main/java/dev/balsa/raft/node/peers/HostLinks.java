// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.message.HostHeartbeat;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.message.Sleep;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The host heartbeats of one event loop. They go to each peer that a local group watches or that
 * asks for them, and list the groups whose sleep this loop has recently revoked.
 *
 * <p>Revocations are numbered and not acknowledged. Each is repeated for an election timeout; a
 * peer that misses all those heartbeats sees silence or a gap in the numbers, and wakes every
 * group.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
public final class HostLinks {
  /** Bounds what a peer's heartbeat allocates. Groups shared with a larger host stay awake. */
  private static final int MAX_LOOPS = 1_024;

  /** The most that a group id takes in a message. */
  private static final int REVOCATION_BYTES = 10;

  private record Revocation(long group, long tick) {}

  private final HostContext context;
  private final int loop;
  private final Map<Long, HostLink> links = new TreeMap<>();
  private final ArrayDeque<Revocation> recent = new ArrayDeque<>();
  private long sequence;
  private long nextHeartbeat;

  /** {@code loop} is the position of the event loop in its host, from 0. */
  public HostLinks(HostContext context, int loop) {
    this.context = context;
    this.loop = loop;
  }

  /** Whether {@link #onTick} has nothing to do. */
  public boolean isEmpty() {
    return links.isEmpty();
  }

  private HostLink linkTo(long peer) {
    return links.computeIfAbsent(peer, any -> new HostLink(context.options.electionTicks()));
  }

  /** Calls {@code wake} when the peer falls silent, returns, restarts or revokes this group. */
  HostLink watch(long peer, long group, Runnable wake) {
    HostLink link = linkTo(peer);
    link.watchers.put(group, wake);
    return link;
  }

  /** Ends the group's watches, and wakes its replicas on the peers. */
  void revoke(long group, Iterable<HostLink> watched, long now) {
    watched.forEach(link -> link.watchers.remove(group));
    // A heartbeat that is too long for the transport is dropped, and this host taken for dead.
    long fitting = Math.max(1, context.transport.maxEntryBytesPerMessage() / REVOCATION_BYTES);
    if (recent.size() >= Math.min(HostHeartbeat.MAX_REVOKED, fitting)) {
      recent.removeFirst();
    }
    recent.addLast(new Revocation(group, now));
    sequence++;
  }

  /** Queues a message for another member of the group; the caller flushes the transport. */
  void send(Status status, long peer, Sleep.Kind kind) {
    Route route = Route.of(status, status.membership().member(peer).memberId());
    long term = status.hardState().term();
    long bootEpoch = context.identity.bootEpoch();
    context.transport.send(
        status.group(),
        new Sleep(route, term, kind, status.last().index(), bootEpoch, loop, sequence));
  }

  public void onHeartbeat(HostHeartbeat beat, long now) {
    if (beat.loop() >= 0 && beat.loop() < beat.loops() && beat.loops() <= MAX_LOOPS) {
      linkTo(beat.from()).onHeartbeat(beat, now);
    }
  }

  public void onTick(long now) {
    if (links.isEmpty()) {
      return;
    }
    links.values().removeIf(link -> link.isUnused(now));
    links.values().forEach(link -> link.updateLiveness(now));
    if (now >= nextHeartbeat) {
      nextHeartbeat = now + context.options.heartbeatTicks();
      sendHeartbeats(now);
    }
  }

  private void sendHeartbeats(long now) {
    while (!recent.isEmpty() && now - recent.getFirst().tick > context.options.electionTicks()) {
      recent.removeFirst();
    }
    List<Long> revoked = recent.stream().map(Revocation::group).toList();
    long bootEpoch = context.identity.bootEpoch();
    int loops = context.options.loops();
    links.forEach(
        (peer, link) -> {
          Route route = new Route(context.identity.member(), new MemberId(peer, 0));
          boolean needsReply = !link.watchers.isEmpty();
          context.transport.send(
              0, new HostHeartbeat(route, bootEpoch, loop, loops, sequence, revoked, needsReply));
        });
    context.transport.flush();
    context.metrics.messagesSent.add(links.size());
  }
}
