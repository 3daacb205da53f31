// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases a state machine's snapshot exactly once: after it was written, or when it never will be.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class SnapshotView implements StateMachine.Snapshot {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** Whoever takes the snapshot out releases it. */
  private final AtomicReference<StateMachine.@Nullable Snapshot> snapshot;

  SnapshotView(StateMachine.Snapshot snapshot) {
    this.snapshot = new AtomicReference<>(snapshot);
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    StateMachine.Snapshot taken = snapshot.getAndSet(null);
    if (taken == null) {
      throw new IOException("the group has stopped, or snapshot() returned null");
    }
    try {
      taken.writeTo(out);
    } finally {
      release(taken);
    }
  }

  @Override
  public void release() {
    StateMachine.Snapshot taken = snapshot.getAndSet(null);
    if (taken != null) {
      release(taken);
    }
  }

  private static void release(StateMachine.Snapshot taken) {
    try {
      taken.release();
    } catch (Throwable e) {
      LOG.warn("a state machine could not release its snapshot", e);
    }
  }
}
