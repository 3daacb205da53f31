// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.apply.LeaseReader;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.GroupSleep;
import dev.balsa.raft.node.request.Read;
import dev.balsa.raft.node.request.RequestInbox;
import dev.balsa.raft.node.sched.HostLogger;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the lease settings that the user wants, and publishes the leader's lease to readers.
 *
 * <p><b>Threads.</b> The loop's, unless a method says otherwise.
 */
@NullMarked
public final class GroupLeases implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupParts<?> parts;
  private final GroupClients<?> clients;
  private final GroupSleep sleep;
  private final RequestInbox loopInbox;
  private volatile @Nullable LeaseReader reader;

  /** Null if this member leaves the group's settings as they are. */
  private @Nullable LeaseReads wanted;

  private boolean isChangeDue;

  GroupLeases(
      HostContext context,
      GroupParts<?> parts,
      GroupClients<?> clients,
      GroupSleep sleep,
      RequestInbox loopInbox) {
    this.context = context;
    this.parts = parts;
    this.clients = clients;
    this.sleep = sleep;
    this.loopInbox = loopInbox;
  }

  /** See {@code RaftNode.setLeaseReads}. For any thread. */
  public void set(LeaseReads settings) {
    Duration wait = Duration.ofNanos(settings.successorWaitNanos());
    if (wait.compareTo(context.options.requestTimeout()) >= 0) {
      LOG.warn(
          "group {}: a new leader will wait {} ms for leases, and requests time out after {} ms; shorten the lease or raise requestTimeout",
          parts.group().id(),
          wait.toMillis(),
          context.options.requestTimeout().toMillis());
    }
    parts
        .group()
        .post(
            () -> {
              wanted = settings;
              onStatus(parts.core().status());
              parts.group().touch();
            });
  }

  @Override
  public boolean hasWork() {
    return isChangeDue;
  }

  @Override
  public void onStatus(Status status) {
    Membership membership = status.membership();
    isChangeDue =
        wanted != null
            && status.role() == RoleType.LEADER
            && !wanted.equals(membership.leaseReads());
  }

  /** A refused change is tried again in the next iteration, at the latest with a heartbeat. */
  @Override
  public void beforeTick() {
    LeaseReads settings = wanted;
    if (!isChangeDue || settings == null || clients.isReconfiguring()) {
      return;
    }
    ProposeResult result = parts.core().proposeLeaseReads(settings);
    if (result.isAccepted()) {
      isChangeDue = false;
      sleep.onActivity();
      LOG.info(
          "group {}: setting lease reads to {}",
          parts.group().id(),
          settings.isOn() ? settings : "off");
    }
  }

  /**
   * Must run before a Ready is carried out. Its messages may reveal a later commit, shorten the
   * lease, or report that this member has stepped down, and readers must not use the old lease
   * then.
   */
  void publish() {
    ReadLease lease = parts.core().readLease();
    if (lease != null && !parts.core().prepareRead()) {
      lease = null;
    }
    LeaseReader current = reader;
    if (current == null && lease != null) {
      current = new LeaseReader(context, parts.group(), parts.applier().reads(), loopInbox);
      reader = current;
    }
    if (current != null && current.publish(lease)) {
      // A sleeping leader sends no heartbeats, so its lease would end.
      sleep.onActivity();
    }
  }

  /** Takes a linearizable read if there is a valid lease. For any thread. */
  public boolean maybeTake(Read<?> read) {
    LeaseReader current = reader;
    return current != null && !parts.group().health().isClosing() && current.maybeTake(read);
  }

  /** Takes the reads with a lease out of the apply worker's queue. For that worker. */
  void serveNow() {
    LeaseReader current = reader;
    if (current != null) {
      current.drain();
    }
  }

  @Override
  public void stop() {
    LeaseReader current = reader;
    if (current != null) {
      current.stop();
    }
  }

  /** For any thread. */
  void abort(Executor callbacks) {
    LeaseReader current = reader;
    if (current != null) {
      current.abort(callbacks);
    }
  }
}
