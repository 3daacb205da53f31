// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.explorer;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.testkit.SafetyViolation;
import java.util.Collections;
import java.util.List;

/**
 * Real time and clocks, for models with lease reads. Time passes in steps. Member 1 has the slowest
 * clock that the bound allows, and the others have the fastest. A leader may read its clock at any
 * moment or never, which covers pauses. Ticks are independent of time.
 *
 * <p>Both actions are {@link Input#LIMIT} inputs, and a step uses up a {@link Bounds.Event#LIMIT}.
 */
final class LeaseModel {
  /** The argument with which time passes. */
  static final int STEP = 8;

  /** Added to the time, the argument with which a leader reads its clock. */
  static final int READING = 16;

  /** Two steps on member 1. The others wait for two steps too. */
  static final LeaseReads FIRST = new LeaseReads(4, 0.25);

  static final LeaseReads LONGER = new LeaseReads(9, 0.25);

  /** The steps that pass in {@link #leased}. */
  static final int PROLOGUE_STEPS = 3;

  private LeaseModel() {}

  static long clockOf(long member, int time) {
    return (member == 1 ? 3L : 5L) * time;
  }

  static String describe(long member, int argument) {
    return argument == STEP ? "time passes" : member + " reads its clock";
  }

  /**
   * A read could be served from a valid lease now, so the lease must cover all that is committed.
   */
  static void check(Member[] members, int time, Chronicle chronicle) {
    for (int i = 0; i < members.length; i++) {
      ReadLease lease = members[i].node().readLease();
      int committed = chronicle.committed().length;
      if (lease != null && lease.isValidAt(clockOf(i + 1, time)) && lease.index() < committed) {
        throw new SafetyViolation(
            "Linearizability: "
                + (i + 1)
                + " has a lease at index "
                + lease.index()
                + ", and "
                + committed
                + " entries are committed");
      }
    }
  }

  /** Member 1 leads, and 2's answer that grants it a lease is in flight. It takes one heartbeat. */
  static List<String> granting() {
    return Expedition.lines(
        elect(1, 2, 1),
        "2 receives from 1 t1 append",
        "2 persists",
        "1 receives from 2 t1 ack",
        "1 reads its clock",
        Collections.nCopies(PROLOGUE_STEPS, "time passes"),
        "1 reads its clock",
        "1 ticks",
        "2 receives from 1 t1 heartbeat commit 1/1 round 1");
  }

  static List<String> leased() {
    return Expedition.lines(granting(), "1 receives from 2 t1 beat");
  }

  /** After {@code before}, 3 elects 2, and 1 does not learn of it. */
  static List<String> succeeded(Object... before) {
    return Expedition.lines(
        Expedition.lines(before),
        elect(2, 3, 2),
        "3 receives from 2 t2 append",
        "2 receives from 3 t2 rejection",
        "3 receives from 2 t2 append",
        "3 persists");
  }

  private static List<String> elect(int candidate, int voter, int term) {
    String asks = voter + " receives from " + candidate + " t" + term;
    String answers = candidate + " receives from " + voter + " t" + term;
    return List.of(
        candidate + " campaigns",
        asks + " PreVote",
        answers + " pre-vote",
        candidate + " persists",
        asks + " RequestVote",
        voter + " persists",
        answers + " vote",
        candidate + " persists");
  }
}
