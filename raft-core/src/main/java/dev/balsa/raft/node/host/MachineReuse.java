// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.StateMachine;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a state machine on the heap that is started twice, by any hosts of this JVM. It keeps one
 * small record for each machine that is still reachable.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class MachineReuse {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();
  private static final Map<WeakIdentity, FirstStart> STARTED = new HashMap<>();

  /**
   * A machine may be filled from a snapshot before its first start; then a change proves nothing.
   */
  private record FirstStart(boolean wasFilled, AtomicBoolean hasWarned) {}

  private MachineReuse() {}

  /**
   * Called once for each start. Refuses a repeated one that is known to be wrong, and warns of
   * others.
   *
   * @param mayReplay whether earlier entries may be applied without a snapshot being restored first
   */
  static void check(long group, StateMachine<?> machine, boolean mayReplay) {
    HostedMachine control = HostedMachine.find(machine).orElse(null);
    boolean isChanged = control != null && control.differsFromInitialState();
    // The control identifies a typed machine also inside a new wrapper.
    FirstStart first = register(control == null ? machine : control, isChanged);
    if (first == null) {
      return;
    }
    String name = machine.getClass().getName();
    // This member would count each command twice, and serve other answers than its peers.
    if (mayReplay && isChanged && !first.wasFilled) {
      throw new IllegalStateException(
          "group %s: this %s has already run, and the log would be applied on top of its state; create a new state machine for each start"
              .formatted(group, name));
    }
    if (!first.hasWarned.getAndSet(true)) {
      LOG.warn(
          "group {}: this {} has been started before. If it keeps state from that run, this member can differ from the others; create a new state machine for each start",
          group,
          name);
    }
  }

  /** Returns null at the first start. */
  private static synchronized @Nullable FirstStart register(Object machine, boolean isFilled) {
    while (COLLECTED.poll() instanceof WeakIdentity collected) {
      STARTED.remove(collected);
    }
    return STARTED.putIfAbsent(
        new WeakIdentity(machine), new FirstStart(isFilled, new AtomicBoolean()));
  }

  /** A WeakHashMap would call the machine's own equals, which may compare states. */
  private static final class WeakIdentity extends WeakReference<Object> {
    private final int hash;

    WeakIdentity(Object machine) {
      super(machine, COLLECTED);
      hash = System.identityHashCode(machine);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      Object machine = get();
      return this == other
          || (machine != null && other instanceof WeakIdentity key && key.refersTo(machine));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
