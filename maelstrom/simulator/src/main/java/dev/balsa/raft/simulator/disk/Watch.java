// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.simulator.check.Checkers;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.NodeView;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.trace.TraceEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One run of one replica. Shows what it does to the checkers of the founding that it has. */
@NullMarked
public final class Watch {
  /** The replica's storage. */
  public interface Storage {
    /** The id of the member that it is formatted for. */
    long member();

    /** By group: the logs that it has held since they were last lost or deleted. */
    Map<Long, Observed> logs();

    /** Whether repair may have skipped a corrupt compaction record. */
    boolean mayHaveLostCompaction();

    Entry read(long group, long index);
  }

  private final long group;
  private final NodeView view = new NodeView();
  private final @Nullable Groups groups;
  private final @Nullable Storage storage;

  /** Null until the core has started. */
  private @Nullable Observed observed;

  private Groups.@Nullable Life life;
  private @Nullable Checkers checkers;
  private BooleanSupplier isFenced = () -> false;

  public Watch(long group, Groups groups, Storage storage) {
    this.group = group;
    this.groups = groups;
    this.storage = storage;
  }

  /** For a group that must keep its first founding, and whose log is read back at each start. */
  public Watch(long group, Observed observed, Checkers checkers) {
    this.group = group;
    this.groups = null;
    this.storage = null;
    this.observed = observed;
    this.checkers = checkers;
  }

  /** A fence comes from the host, so the core's trace does not show it. */
  public void setFenced(BooleanSupplier condition) {
    isFenced = condition;
  }

  public long group() {
    return group;
  }

  public NodeView view() {
    return view;
  }

  public Observed observed() {
    return Objects.requireNonNull(observed);
  }

  /** After a violation that was excused, the checkers' models no longer fit the logs. */
  private boolean isChecked() {
    return checkers != null && (life == null || checkers.verdict().violation() == null);
  }

  /** Runs the check with the checkers of its founding, if it has one that is still checked. */
  public void check(Consumer<Checkers> check) {
    if (isChecked()) {
      check.accept(Objects.requireNonNull(checkers));
    }
  }

  public void onTrace(TraceEvent event) {
    if (groups != null) {
      follow(groups, event);
    }
    if (isChecked()) {
      Objects.requireNonNull(checkers).onTrace(observed, view, event);
    } else {
      view.on(event);
    }
  }

  private void follow(Groups all, TraceEvent event) {
    if (event instanceof TraceEvent.Received received) {
      // A repaired or readmitted member stays silent until it knows what its predecessor promised.
      boolean hasLostState = view.lastIndex() == 0 || all.hasHadAnother(group, observed().id());
      // A fenced replica's vote could keep its founding alive beside the successor.
      observed().setMayAbstain(hasLostState || (view.leader() == 0 && isFenced.getAsBoolean()));
      if (received.message().route().founding().supersedes(view.membership().founding())) {
        leaveFounding();
      }
    } else if (event instanceof TraceEvent.Configured now) {
      take(all, now.membership());
    } else if (event instanceof TraceEvent.Reset reset) {
      take(all, reset.snapshot().membership());
    } else if (event instanceof TraceEvent.RoleChanged now) {
      // A repaired host with an empty log skips a term, in which its predecessor may have voted.
      boolean skipsTerm =
          (view.lastIndex() == 0 || all.allowsRecoveries())
              && now.role() == RoleType.FOLLOWER
              && now.leader() == 0;
      all.onTerm(group, skipsTerm ? null : life, now.term());
    } else if (event instanceof TraceEvent.Started started) {
      start(all, Objects.requireNonNull(storage), started);
    }
  }

  /** Whether this is the entry with which the source of a recovery leaves its founding. */
  public static boolean beginsRecovery(Membership next) {
    return next.founding().index() > next.id().index()
        && Founding.generationOf(next.founding().index()) > 0;
  }

  /** Raft's rules apply again when it has the first snapshot of the recovered group. */
  private void leaveFounding() {
    life = null;
    checkers = null;
  }

  private void take(Groups all, Membership membership) {
    if (beginsRecovery(membership)) {
      leaveFounding();
    } else if (!membership.founding().isNone()) {
      Groups.Life next = all.founded(group, membership, life, view.membership());
      if (!next.equals(life)) {
        life = next;
        checkers = next.checkers();
        checkers.adopt(observed, view);
      }
    }
  }

  private void start(Groups all, Storage disk, TraceEvent.Started started) {
    Observed log = disk.logs().computeIfAbsent(group, any -> all.newLog(group, disk.member()));
    observed = log;
    all.onStarted(started.self());
    Membership membership = started.membership();
    life =
        membership.founding().isNone()
            ? all.unfounded(group, log)
            : beginsRecovery(membership) ? null : all.founded(group, membership, null, membership);
    checkers = life == null ? null : life.checkers();
    all.onTerm(group, null, started.state().term());
    MemberLog found = MemberLog.of(started, entries(disk, started));
    if (disk.mayHaveLostCompaction()) {
      log.forgetCompactionsAfter(found);
    }
    check(each -> each.onRecovered(log, found));
    log.onStarted(found);
  }

  /** The ids come from the core. The data is looked up, because a read could meet a disk fault. */
  private List<Entry> entries(Storage disk, TraceEvent.Started started) {
    List<Entry> entries = new ArrayList<>();
    List<EntryId> runs = started.termRuns();
    int run = -1;
    for (long index = started.firstIndex(); index <= started.lastIndex(); index++) {
      while (run + 1 < runs.size() && runs.get(run + 1).index() <= index) {
        run++;
      }
      Entry known =
          run < 0 || checkers == null
              ? null
              : checkers.written(new EntryId(runs.get(run).term(), index));
      entries.add(known == null ? disk.read(group, index) : known);
    }
    return entries;
  }

  /** The host's loop has turned, and {@link NodeView#takeChanged} was true. */
  public void onTurn() {
    check(each -> each.onTurn(observed, view));
  }

  public void onSend(Message message) {
    check(each -> each.onSend(observed, message));
  }

  /** Returns false if the core has not started, and so has no log to note this write in. */
  public boolean onWrite(Persist persist) {
    if (observed == null) {
      return false;
    }
    check(each -> each.onWrite(observed, persist));
    observed().onWriting(persist);
    return true;
  }

  public void onVouched(boolean isSynced) {
    check(each -> each.onVouched(observed, isSynced));
  }

  public void onRemovingSnapshots(EntryId kept) {
    check(each -> each.onRemovingSnapshots(observed, kept));
  }

  public void onRemoved(Membership removal) {
    check(each -> each.onRemoved(observed, view, removal));
  }
}
