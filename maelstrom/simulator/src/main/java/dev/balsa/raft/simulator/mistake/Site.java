// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.simulator.host.HostProcess;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.host.Program;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A machine whose volume the operator exchanges. Member {@code n} is configured with the address of
 * machine {@code n}.
 */
@NullMarked
final class Site extends Machine {
  /** How the service adds a group: as a joiner, or as a founder. */
  record Placement(Members members, boolean joins) {}

  private static final long MIN_DOWN_NANOS = 10_000_000;
  private static final long MAX_DOWN_NANOS = 800_000_000;

  final Map<Long, Placement> groups = new TreeMap<>();

  private final Fleet fleet;
  private @Nullable TrackedVolume volume;
  private @Nullable Journals program;

  /** The files before the log was opened, which may set them aside. */
  private SimulatedFileSystem before = new SimulatedFileSystem();

  private boolean hasExited;

  Site(long address, Fleet fleet) {
    super(address, fleet);
    this.fleet = fleet;
    setStopped(true);
  }

  /** The mounted volume; there must be one. */
  TrackedVolume volume() {
    return Objects.requireNonNull(volume);
  }

  /** Null while the host is down. */
  @Nullable Journals program() {
    return program;
  }

  /** Null unless the group has started here. */
  @Nullable Replica replica(long group) {
    Replica replica = program == null ? null : program.replicas.get(group);
    return replica == null || replica.node == null ? null : replica;
  }

  /** Whether it listens where the other members dial its volume's member. */
  boolean isAtHome() {
    return id() == volume().member();
  }

  /** Kills the host, which comes back with this volume; with null it stays down. */
  void mount(@Nullable TrackedVolume other) {
    fleet.trace().note("mount", id(), String.valueOf(other));
    crash(CrashMode.KEEP_ALL);
    volume = other;
    disk().mount(other == null ? Volume.empty(id()) : other);
    setStopped(other == null);
    fleet.schedule(drawDowntimeNanos(), this::start);
  }

  @Override
  protected void beforeStart() {
    fleet.trace().note("volume", id(), volume().toString());
    before = volume().files().copy();
    hasExited = false;
  }

  @Override
  public void onReplaced() {
    fleet.trace().note("set aside", id(), volume().toString());
    fleet.copies.onHarm(volume(), "sets its log aside");
    fleet.writes.onSetAside(volume(), before);
    volume().onSetAside();
  }

  @Override
  protected Program newProgram(HostProcess opened) {
    program = new Journals(opened, fleet, this);
    return program;
  }

  @Override
  protected void onStartFailed(Exception cause) {
    onFailure("does not start", cause);
    onExit();
  }

  /** The host ends by itself. */
  void onExit() {
    hasExited = true;
    exit();
  }

  void onFailure(String what, Throwable failure) {
    if (isCrashing()) {
      return;
    }
    fleet.trace().note("stopped", id(), what + ": " + failure.getMessage());
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof PeerRefusalException) {
        fleet.copies.onHarm(volume(), what + ": " + cause.getMessage());
        return;
      }
    }
    fleet.copies.violatedUnlessForked(
        volume().foundings.values(),
        Property.NO_FAILURE,
        volume + " " + what + ": " + Verdict.describe(failure));
  }

  @Override
  protected void onCrashed(CrashMode mode) {
    program = null;
    disk().fillAtFinding(null);
    disk().freeRoom();
    if (isAtHome()) {
      volume().stoppedAtNanos = fleet.scheduler().now();
    }
  }

  /** A supervisor waits longer after a host has exited by itself. */
  @Override
  protected long drawDowntimeNanos() {
    return chance().logUniform(hasExited ? MAX_DOWN_NANOS / 2 : MIN_DOWN_NANOS, MAX_DOWN_NANOS);
  }

  @Override
  public void onSend(long group, Message message) {
    super.onSend(group, message);
    if (message instanceof LogCheck check && check.kind() == LogCheck.Kind.MISSING) {
      fleet.marks().on(Situation.ENTRY_MISSING);
    }
  }

  @Override
  public void onLetIn(Observed peer, boolean knowsBetter) {
    fleet.copies.onLetIn(Objects.requireNonNull(program));
  }

  @Override
  public void onRefused(HandshakeRefusal reason) {
    if (reason == HandshakeRefusal.ALREADY_CONNECTED) {
      fleet.marks().on(Situation.SECOND_PROCESS_REFUSED);
    } else if (reason == HandshakeRefusal.WRONG_INCARNATION
        || reason == HandshakeRefusal.WRONG_CLUSTER) {
      Objects.requireNonNull(program).onRefused();
    }
  }

  @Override
  public void onDisplaced() {
    if (isAtHome()) {
      fleet.violated(Property.IDENTITY, volume + " loses a connection to its copy");
    }
  }

  @Override
  public void onStrangerLetIn(long stranger) {
    fleet.violated(Property.IDENTITY, volume + " is let in by another cluster");
  }
}
