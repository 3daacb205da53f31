// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import static java.util.stream.Collectors.joining;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.lint.Warning;
import dev.balsa.raft.simulator.service.Difference.Place;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.spi.DurableStateMachine;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds a command that changes the state and is then rejected. Create it just before the entry. */
@NullMarked
public final class RejectionCheck {
  private final TypedMachine<?, ?> machine;
  private final @Nullable Object before;

  public RejectionCheck(TypedMachine<?, ?> machine) {
    this.machine = machine;
    TypedControl control = TypedControl.find(machine).orElseThrow();
    // An overdue deadline fires within the command's entry, and may change the state.
    this.before = control.deadlineMillis() <= control.nowMillis() ? null : usersState();
  }

  /** The entry was rejected with this code. Returns null if the state is unchanged. */
  public @Nullable Warning onRejected(byte[] entry, String code) {
    Object after = before == null ? null : usersState();
    String change = change(before, after);
    // Copies of one state can differ too, if they hold objects that print their identity.
    if (change == null || change(after, usersState()) != null) {
      return null;
    }
    return new Warning(
        "rejection " + Payloads.describe(code) + " changes the state",
        "%s is rejected, but changes %s.\nIts client learns that it had no effect. Reject before you change a field, or return the failure as a result."
            .formatted(Payloads.describeEntry(machine, entry), change));
  }

  /** Without Balsa's own rows, which a new group's first command or a command's key changes. */
  private @Nullable Object usersState() {
    Object state = StateView.take(machine);
    return state instanceof String rows && machine instanceof DurableStateMachine
        ? rows.lines().filter(row -> !StateView.isSessionRow(row)).collect(joining("\n"))
        : state;
  }

  /** Such as "tickets from 0 to 1"; null if the states are equal. */
  static @Nullable String change(@Nullable Object before, @Nullable Object after) {
    Difference difference = Difference.between(before, after);
    if (difference.isNone()
        || (difference.order() == null && Values.text(before).equals(Values.text(after)))) {
      return null;
    }
    if (difference.places().isEmpty()) {
      return "the state";
    }
    Place place = difference.places().get(0);
    return "%s from %s to %s"
        .formatted(
            place.path().isEmpty() ? "the state" : place.path(), place.expected(), place.actual());
  }
}
