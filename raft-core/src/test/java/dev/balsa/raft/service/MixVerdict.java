// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.Mix.Run;
import dev.balsa.raft.service.MixCaller.Kind;
import dev.balsa.raft.service.MixCaller.Result;
import java.util.ArrayList;
import java.util.List;

/** Compares a {@link Mix} under admission with the same mix in arrival order, and in a release. */
final class MixVerdict {
  /** Beyond this wait in arrival order, a mix counts as overloaded. */
  private static final long OVERLOAD_MILLIS = 10_000;

  /**
   * An exemption. Reads time out after 5 s in any order, and their member then counts as stalled.
   * Within a fifth of that, admission can tip a mix over it.
   */
  private static final long READER_MILLIS = 4000;

  /** Broken guarantees, of which there must be none. */
  final List<String> faults = new ArrayList<>();

  /** Calls that were much slower than in a reference, which one mix in twenty may have. */
  final List<String> delays = new ArrayList<>();

  /** Whether arrival order is overloaded without a flood, so that nothing is promised. */
  final boolean isVacuous;

  private final long seed;
  private final Run actual;

  /** A caller's failed calls and slowest call in the release. */
  record Released(long failed, long slowest) {}

  /** {@code released} is empty if the release has not run this seed. */
  MixVerdict(long seed, Run plain, Run actual, List<Released> released) {
    this.seed = seed;
    this.actual = actual;
    boolean hasFlood = Mix.hasFlood(seed);
    isVacuous = !hasFlood && plain.callers().stream().anyMatch(MixVerdict::isOverloaded);
    for (int i = 0; i < actual.callers().size() && !isVacuous; i++) {
      Result caller = actual.callers().get(i);
      Released before = released.isEmpty() ? null : released.get(i);
      if (hasFlood) {
        checkBesideFlood(caller, before);
      } else {
        checkWithoutOverload(caller, plain.callers().get(i));
      }
      checkDelay(caller, plain.callers().get(i), before);
    }
    // In arrival order, a flood with deadlines is served too late, so that is no reference.
    long possible = hasFlood ? Mix.LOAD_MILLIS - 5000 : Math.min(Mix.LOAD_MILLIS, workOf(plain));
    if (!isVacuous && workOf(actual) < 0.9 * possible) {
      faults.add("%s ms of work was served, of %s".formatted(workOf(actual), possible));
    }
  }

  private static boolean isOverloaded(Result plain) {
    return plain.slowest() >= (plain.kind() == Kind.READER ? READER_MILLIS : OVERLOAD_MILLIS);
  }

  private static long workOf(Run run) {
    return run.callers().stream().mapToLong(Result::work).sum();
  }

  private void checkWithoutOverload(Result caller, Result plain) {
    if (caller.failed() > 0 && plain.failed() == 0) {
      faults.add("calls fail that arrival order serves: " + caller + ", against " + plain);
    }
    if (caller.slowest() > Math.max(plain.slowest(), caller.slowestEarly()) * 1.25 + 2000) {
      faults.add("the wait still grows: " + caller + ", against " + plain);
    }
    if (caller.kind() == Kind.IMPORT && caller.work() < plain.work() / 4) {
      faults.add("the import hardly advances: " + caller + ", against " + plain);
    }
  }

  private void checkBesideFlood(Result caller, Released before) {
    // A front end that the release has kept waiting for longer has only had luck with its retries.
    boolean wasWhole =
        caller.kind() == Kind.FRONT
            && before != null
            && before.failed() == 0
            && before.slowest() < OVERLOAD_MILLIS;
    if (caller.failed() > 0 && (caller.kind() == Kind.LIGHT || wasWhole)) {
      faults.add("calls fail beside a flood: " + caller + ", against " + before);
    }
  }

  private void checkDelay(Result caller, Result plain, Released before) {
    if (caller.kind() != Kind.FRONT && caller.kind() != Kind.LIGHT) {
      return;
    }
    if (caller.slowest() > 2 * plain.slowest() + 1000) {
      delays.add("slower than in arrival order: " + caller + ", against " + plain.slowest());
    }
    long slack = caller.kind() == Kind.LIGHT ? 500 : 2000;
    if (before != null && caller.slowest() > 2 * before.slowest() + slack) {
      delays.add("slower than released: " + caller + ", against " + before);
    }
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("seed " + seed + ", " + actual.description());
    actual.callers().forEach(each -> text.append("; " + each.kind() + " " + each.what()));
    faults.forEach(fault -> text.append("\n  FAULT: ").append(fault));
    delays.forEach(delay -> text.append("\n  delay: ").append(delay));
    return text.toString();
  }
}
