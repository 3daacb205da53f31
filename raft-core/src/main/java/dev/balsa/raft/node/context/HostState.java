// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.LogText;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a host has failed, and how far it has stopped. No flag is ever reset.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class HostState {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** New requests are refused. */
  public volatile boolean closing;

  /** The groups have stopped; a snapshot that is being written is abandoned. */
  public volatile boolean stopping;

  /** All agents are idle and take no more work. */
  public volatile boolean terminated;

  /** Groups come and go at run time, so the host does not stop when its last one fails. */
  public volatile boolean outlivesGroups;

  /** Whether the log has named the release that this host runs. */
  public final AtomicBoolean reportedRelease = new AtomicBoolean();

  /** Whether the log has said that a group would gain features by a raise. */
  public final AtomicBoolean reportedOldLevel = new AtomicBoolean();

  /** Whether the log has said that this build cannot be hashed. */
  public final AtomicBoolean reportedUnhashedBuild = new AtomicBoolean();

  /** By group: how this build differs from its release, if its last start was refused for that. */
  public final Map<Long, String> wrongBuilds = new ConcurrentHashMap<>();

  /** The groups that are starting, and whose ids were first assigned after this host started. */
  public final Set<Long> newGroups = ConcurrentHashMap.newKeySet();

  /** The shards that are about to start, and must then wait for their placement's confirmation. */
  public final Set<Long> unconfirmedShards = ConcurrentHashMap.newKeySet();

  /** How many groups run and have not failed. */
  public final AtomicInteger healthyGroups = new AtomicInteger();

  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final MemberId self;
  private final NodeListener listener;
  private final Mailbox control;
  private final Broadcast loops;

  HostState(MemberId self, NodeListener listener, Mailbox control, Broadcast loops) {
    this.self = self;
    this.listener = listener;
    this.control = control;
    this.loops = loops;
  }

  /** Stops the host for this reason; the first one counts. */
  public void fail(String what, Throwable cause) {
    Throwable reason = new IllegalStateException(what + ": " + LogText.messageOrType(cause), cause);
    if (failure.compareAndSet(null, reason)) {
      closing = true;
      LOG.error("member {} stops: {}", self, what, LogText.escape(cause));
      control.add(Task.of(() -> listener.onFatal(reason)));
      // Wakes the loops, which check for a failure first.
      loops.post(loop -> {});
    }
  }

  /** Why the host has failed; null if it has not. */
  public @Nullable Throwable failure() {
    return failure.get();
  }

  /** After a failure nothing may be acknowledged. */
  public boolean hasFailed() {
    return failure.get() != null;
  }
}
