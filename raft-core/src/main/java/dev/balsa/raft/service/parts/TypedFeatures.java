// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.parts;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.impl.TypedCalls;
import dev.balsa.raft.node.loop.TypedParts;
import dev.balsa.raft.node.machine.Findings;
import dev.balsa.raft.service.check.OddReplicas;
import dev.balsa.raft.service.check.StateChecks;
import dev.balsa.raft.service.control.SettingsControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.halting.EntrySkips;
import dev.balsa.raft.service.polls.EmptyPeerSnapshots;
import dev.balsa.raft.service.polls.FactsRecorder;
import dev.balsa.raft.service.polls.FirstRaise;
import dev.balsa.raft.service.polls.LevelRecorder;
import dev.balsa.raft.service.polls.MemberPolls;
import dev.balsa.raft.service.polls.MigrationPolls;
import dev.balsa.raft.service.polls.ReadClock;
import dev.balsa.raft.service.polls.SettingsRecorder;
import dev.balsa.raft.service.polls.ShapeChecks;
import dev.balsa.raft.service.polls.TimeStamper;
import dev.balsa.raft.service.polls.VersionSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Builds the parts that a typed state machine adds to its group, and connects them.
 *
 * <p><b>Threads.</b> Immutable; each part documents its own rules.
 */
@NullMarked
public final class TypedFeatures implements TypedParts, TypedCalls {
  private final TypedControl control;
  private final MemberPolls polls;
  private final MigrationPolls migrationPolls;
  private final Supplier<Status> status;
  private final OddReplicas odd;
  private final StateChecks checks;
  private final EntrySkips skips;
  private final List<GroupPart> recorders = new ArrayList<>();

  /** Null for a machine on the heap. */
  private final @Nullable FactsRecorder facts;

  /** Null unless the machine uses the time. */
  private final @Nullable ReadClock readClock;

  public TypedFeatures(TypedControl control, Wiring wiring) {
    HostContext context = wiring.context();
    GroupHandle group = wiring.group();
    GroupCore core = wiring.core();
    MemberQueries queries = wiring.queries();
    Runnable wake = wiring.wake();
    this.control = control;
    this.status = wiring.status();
    this.polls = new MemberPolls(context, core, control);
    this.readClock = control.usesTime() ? new ReadClock(context, group, core, polls) : null;
    this.odd = new OddReplicas(context, group, core, status, control.checks());
    this.migrationPolls = new MigrationPolls(context, queries, control);
    this.facts =
        control.facts().isEmpty()
            ? null
            : new FactsRecorder(context, group, core, queries, control, wake);
    this.checks =
        new StateChecks(
            context,
            group,
            core,
            queries,
            wiring.requests(),
            control.checks(),
            wiring.snapshots().views());
    this.skips =
        new EntrySkips(
            context,
            group,
            core,
            wiring.applier(),
            wiring.snapshots(),
            control.skipper(),
            queries,
            wiring.suspension(),
            wake);
    addRecorders(wiring);
  }

  private void addRecorders(Wiring wiring) {
    HostContext context = wiring.context();
    GroupHandle group = wiring.group();
    GroupCore core = wiring.core();
    Runnable wake = wiring.wake();
    SettingsControl settings = control.settingsControl();
    var shapes = new ShapeChecks(group, core, wiring.queries(), settings);
    var firstRaise = new FirstRaise(context, group, core, migrationPolls, control, wake);
    var levels = new LevelRecorder(core, settings, context.lowestFeatureLevel, wake);
    var hooks =
        new SettingsRecorder.Hooks(
            wake, wiring.releaseProposals(), wiring.deliver(), firstRaise, facts);
    recorders.addAll(List.of(shapes, firstRaise, levels));
    recorders.add(
        new SettingsRecorder(context, group, core, wiring.queries(), shapes, control, hooks));
    if (readClock != null) {
      recorders.add(
          new TimeStamper(context, group, core, polls, levels, wake, wiring.releaseProposals()));
      recorders.add(readClock);
    }
    if (control.supportedVersion() > 1 || facts != null) {
      boolean acceptsRelease = !context.options.acceptRelease().isEmpty();
      recorders.add(new VersionSnapshot(control, wiring.snapshots()::onAsk, acceptsRelease));
    }
    if (facts != null) {
      recorders.add(new EmptyPeerSnapshots(core, control));
    }
  }

  @Override
  public List<GroupPart> at(Slot slot) {
    return switch (slot) {
      case POLLS -> List.of(polls);
      case SKIPS -> List.of(skips);
      case CHECKS -> List.of(checks, odd);
      case RECORDERS -> List.copyOf(recorders);
    };
  }

  @Override
  public long readMillis() {
    return readClock == null ? 0 : readClock.read();
  }

  @Override
  public long clockLeadMillis() {
    return readClock == null ? 0 : readClock.leadMillis();
  }

  @Override
  public Findings findings() {
    return checks.findings(status.get().membership());
  }

  @Override
  public boolean isOdd(long member) {
    return odd.isOdd(member);
  }

  @Override
  public boolean refusesCalls() {
    return odd.refusesCalls();
  }

  @Override
  public boolean maySupply() {
    return odd.maySupply();
  }

  @Override
  public void requireNotOdd() throws IOException {
    odd.requireNotOdd();
  }

  @Override
  public boolean isHaltedWithPeers() {
    return skips.isHaltedWithPeers();
  }

  @Override
  public void abort(Executor callbacks) {
    checks.abort(callbacks);
  }

  @Override
  public void raiseVersion(
      RunningNode<?> node, int version, CompletableFuture<@Nullable Void> result) {
    new VersionRaise(node, migrationPolls, polls, version, result).start();
  }

  @Override
  public @Nullable CompletableFuture<?> checkLevelRaise(RunningNode<?> node, int level) {
    return facts == null ? null : LevelObstacles.check(node, facts, level);
  }

  @Override
  public CompletableFuture<StateCheck> checkState() {
    return checks.request();
  }

  @Override
  public void chooseState() {
    odd.choose();
  }

  @Override
  public void skipEntry(
      long index, Set<Long> withoutMembers, CompletableFuture<@Nullable Void> result) {
    skips.skip(index, withoutMembers, result);
  }
}
