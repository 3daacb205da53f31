// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.network;

import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;

/**
 * One fetch of a snapshot, piece by piece, from the byte at which the sink stands. Ends early when
 * either side goes down or the wires between them are cut; what has arrived stays.
 */
final class SnapshotTransfer {
  private static final int MAX_PIECE_BYTES = 4096;

  /** The default {@code snapshotTimeout} of the Netty transport. */
  private static final long TIMEOUT_NANOS = 30_000_000_000L;

  private static final long SILENT_LOOK_NANOS = 100_000_000;

  private final Surroundings world;
  private final SimulatedTransport local;
  private final Transport.SnapshotRequest request;

  /** Negative for a snapshot, else see {@link Transport#fetchCheckpoint}. */
  private final long checkpointEnd;

  private final Transport.SnapshotReceiver receiver;
  private SimulatedTransport remote;
  private SnapshotStore.Source source;
  private SnapshotStore.Sink sink;
  private long silentNanos;
  private boolean isAborted;

  SnapshotTransfer(
      Surroundings world,
      SimulatedTransport local,
      Transport.SnapshotRequest request,
      long checkpointEnd,
      Transport.SnapshotReceiver receiver) {
    this.checkpointEnd = checkpointEnd;
    this.world = world;
    this.local = local;
    this.request = request;
    this.receiver = receiver;
  }

  void begin() {
    local.later(world.network().drawTransferDelay() * 2, () -> step(this::open));
  }

  /** Fails at its next step, if there is one. */
  void abort() {
    isAborted = true;
  }

  private interface Step {
    void run() throws IOException;
  }

  /** A step that fails ends the fetch; a step in which this member crashes ends with it. */
  private void step(Step step) {
    try {
      if (isAborted) {
        throw new IOException("the fetch was aborted");
      }
      step.run();
    } catch (IOException e) {
      if (local.owner().isRunning()) {
        fail(e);
      }
    }
  }

  private void open() throws IOException {
    remote = world.directory().apply(request.from().id());
    if (remote == null || !remote.isOpen() || !remote.isMember(request.from())) {
      throw new IOException("member " + request.from() + " is not there");
    }
    requireReachable();
    remote
        .owner()
        .run(
            () -> {
              try {
                source = remote.openSnapshot(request, checkpointEnd);
              } catch (IOException e) {
                world.trace().note("no snapshot", remote.id(), e.getMessage());
              }
            });
    if (source == null) {
      throw new IOException("the snapshot " + request.snapshot() + " is gone");
    }
    local.owner().onCrash(this::releaseSource);
    sink = receiver.begin(source.size(), source.digest());
    world
        .trace()
        .note("fetch", local.id(), sink.position(), request + " from byte " + sink.position());
    next(0);
  }

  private void next(int bytes) {
    LinkQueue.Slot slot = world.network().occupy(remote.id(), local.id(), bytes);
    local.later(slot.waitNanos + world.network().drawTransferDelay(), () -> copyAfter(slot));
  }

  private void copyAfter(LinkQueue.Slot slot) {
    long addedNanos = slot.takeAddedNanos();
    if (addedNanos > 0) {
      local.later(addedNanos, () -> copyAfter(slot));
    } else {
      step(this::copy);
    }
  }

  private void copy() throws IOException {
    boolean isDropped = world.network().dropsLarge(remote.id(), local.id());
    if ((isDropped || world.network().isSilent(remote.id())) && silentNanos < TIMEOUT_NANOS) {
      silentNanos += SILENT_LOOK_NANOS;
      local.later(SILENT_LOOK_NANOS, () -> step(this::copy));
      return;
    }
    if (isDropped) {
      throw broken();
    }
    requireReachable();
    byte[] piece = new byte[1 + world.chance().below(MAX_PIECE_BYTES)];
    int[] read = {-1};
    IOException[] failure = new IOException[1];
    remote
        .owner()
        .run(
            () -> {
              try {
                read[0] = source.read(sink.position(), piece, 0, piece.length);
              } catch (IOException e) {
                failure[0] = e;
              }
            });
    if (failure[0] != null) {
      throw failure[0];
    }
    requireReachable();
    if (world.network().draw(SimulatedNetwork.Mishap.BROKEN_TRANSFER)) {
      throw broken();
    }
    if (read[0] > 0) {
      world.network().maybeCorrupt(piece, read[0]);
      sink.write(piece, 0, read[0]);
      next(read[0]);
      return;
    }
    sink.commit();
    close();
    world.trace().note("fetched", local.id(), request.snapshot().index(), request);
    receiver.onComplete();
  }

  private void requireReachable() throws IOException {
    boolean isUp = remote.isOpen() && world.directory().apply(remote.id()) == remote;
    if (!isUp || !local.isReachable(remote)) {
      throw broken();
    }
    if (!remote.servesSnapshotsTo(local, request.group())) {
      throw new IOException("member " + request.from() + " does not have this one as a member");
    }
  }

  private IOException broken() {
    return new IOException("the connection to " + request.from() + " broke");
  }

  private void fail(IOException cause) {
    world.trace().note("fetch failed", local.id(), cause.getMessage());
    try {
      close();
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
    if (local.owner().isRunning()) {
      receiver.onFailure(cause);
    }
  }

  private void close() throws IOException {
    releaseSource();
    if (sink != null) {
      sink.close();
    }
  }

  /** The sender sees the connection end, if it still runs. */
  private void releaseSource() {
    SnapshotStore.Source open = source;
    source = null;
    if (open != null && world.directory().apply(remote.id()) == remote) {
      remote.later(0, () -> remote.closeSnapshot(open));
    }
  }
}
