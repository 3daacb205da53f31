// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.sched.Task;
import dev.balsa.raft.service.control.CheckControl;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica that a state check has named as odd from answering, and from supplying its state.
 * Otherwise a good replica would install that, and the wrong state would gain the majority.
 *
 * <p>The findings are part of the state, so a member that has just started or been elected may not
 * have applied them yet. It searches the rest of its log before it offers a snapshot. It cannot
 * wait to apply that rest, whose commit may depend on the follower that needs the snapshot.
 *
 * <p><b>Threads.</b> The loop's, unless a method says otherwise.
 */
@NullMarked
public final class OddReplicas implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final int READ_BYTES = 1 << 20;

  /** Findings in the entry at this index. */
  private record Logged(long index, Findings findings) {}

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final Supplier<Status> published;
  private final CheckControl control;

  /** By follower: the offer that waits for the search. */
  private final Map<Long, Message> offers = new TreeMap<>();

  private volatile Logged logged = new Logged(0, Findings.NONE);

  /** The index of the check in spite of which the operator has chosen this replica. */
  private volatile long chosenAt;

  private volatile long warnedAt;

  /** The end of the log at the start, or at this member's last election. */
  private long horizon;

  private long searched;
  private boolean isSearching;

  /** {@code control} is null if the state machine cannot be checked. */
  public OddReplicas(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      Supplier<Status> published,
      CheckControl control) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.published = published;
    this.control = control;
    this.horizon = published.get().last().index();
  }

  private Findings findings() {
    Findings applied = control.findings();
    Logged ahead = logged;
    return ahead.index > published.get().appliedIndex() ? ahead.findings : applied;
  }

  /** Whether this member's state must not be used for other replicas. For any thread. */
  public boolean isOdd(long member) {
    Findings found = findings();
    if (found.odd().isEmpty() || !found.odd().contains(member)) {
      return false;
    }
    Status status = published.get();
    // After a recovery, a restore or an import, all replicas are copies of one chosen state.
    boolean isCurrent =
        found.index() > status.membership().founding().index()
            && found.index() <= status.last().index();
    return isCurrent && !(member == status.self().id() && found.index() == chosenAt);
  }

  /** The same for this member. For any thread. */
  public boolean isSelfOdd() {
    return isOdd(context.identity.member().id());
  }

  /** Whether this member takes no command or query, because it is odd. For any thread. */
  public boolean refusesCalls() {
    if (!isSelfOdd() || !context.options.refuseWhenOdd()) {
      return false;
    }
    // The members that were right may have been removed since, and some member must serve.
    Membership members = published.get().membership();
    return control.mayRefuseWhenOdd()
        && members.members().stream().anyMatch(it -> members.isVoter(it.id()) && !isOdd(it.id()));
  }

  /** See {@code RaftNode.chooseState}. For any thread. */
  public void choose() {
    if (isSelfOdd()) {
      chosenAt = findings().index();
      LOG.warn(
          "group {}: the operator has chosen this odd replica to supply its state", group.id());
    }
  }

  /** Refuses a peer's fetch if this replica is odd. For any thread. */
  public void requireNotOdd() throws IOException {
    if (isSelfOdd()) {
      String why =
          "a state check has named this replica as odd, so it supplies no state; start a member with the right state, or if this one has it, call chooseState() here or run 'balsa-admin replace MEMBER --from-odd-leader'";
      if (warnedAt != findings().index()) {
        warnedAt = findings().index();
        LOG.warn("member {}: group {}: {}", context.identity.member(), group.id(), why);
      }
      throw new IOException(why);
    }
  }

  /** Whether this replica is known not to be odd. May start the search that finds out. */
  public boolean maySupply() {
    return search() && !isSelfOdd();
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    if (now.role() == RoleType.LEADER) {
      horizon = core.status().last().index();
      searched = 0; // another leader may have replaced those entries
    }
  }

  @Override
  public boolean takeOutgoing(Message message) {
    if (message instanceof InstallSnapshot && !search()) {
      offers.put(message.route().to().id(), message);
      return true;
    }
    return false;
  }

  /** Returns whether every entry up to the horizon is applied or searched; reads on if not. */
  private boolean search() {
    Status status = core.status();
    long first = Math.max(Math.max(searched, status.appliedIndex()) + 1, status.firstIndex());
    long last = Math.min(horizon, status.durableIndex());
    if (first <= last && !isSearching) {
      isSearching = true;
      context.fetches.add(Task.of(() -> read(new IndexRange(first, last))));
    }
    return first > last;
  }

  /** Called by the fetch worker. */
  private void read(IndexRange range) {
    List<Entry> entries;
    try {
      entries = context.storage.read(group.id(), range, READ_BYTES);
    } catch (IOException e) {
      // The repair of these entries may need the follower that waits for the snapshot.
      LOG.debug("group {}: cannot search entries {} for findings", group.id(), range, e);
      entries = List.of();
    }
    for (Entry entry : entries) {
      Findings found =
          entry.type() == EntryType.NORMAL && entry.intact()
              ? control.findingsIn(entry.data())
              : null;
      if (found != null && found.index() > logged.findings.index()) {
        logged = new Logged(entry.index(), found);
      }
    }
    long end = entries.isEmpty() ? range.first() : entries.get(entries.size() - 1).index();
    group.post(() -> onSearched(end));
  }

  private void onSearched(long end) {
    isSearching = false;
    searched = end;
    if (search() && !offers.isEmpty()) {
      offers.values().forEach(offer -> context.transport.send(group.id(), offer));
      offers.clear();
      context.transport.flush();
    }
    group.touch();
  }
}
