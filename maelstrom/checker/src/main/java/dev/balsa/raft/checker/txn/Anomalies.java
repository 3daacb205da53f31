// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import dev.balsa.raft.checker.History;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Looks for anomalies in a history of transactions. What is found is wrong for certain; a history
 * in which nothing is found may still be.
 *
 * <p>The search for an order of writes, which snapshot isolation needs, may give up. The methods
 * with a parameter {@code undecided} report that there. The others append the anomaly to their
 * result, with an explanation that begins with "not ruled out". Only such an entry is not certain.
 *
 * <p>A read of a register shows only one write, so some violations among registers are missed even
 * if no search gives up. Lists do not have that limit.
 *
 * <p>Each value is written to its key once: so a read tells whose write it saw. Transactions that
 * failed wrote nothing that anybody may see; those of unknown outcome count as far as somebody saw
 * what they wrote.
 */
public final class Anomalies {
  private Anomalies() {}

  /**
   * Of transactions that append to lists and read them.
   *
   * @throws IllegalArgumentException if an element is appended to a key twice
   */
  public static List<Anomaly> ofLists(History<Transaction, Transaction> history) {
    return ofLists(history, Precedence.REAL_TIME);
  }

  /** Like {@link #ofLists(History)}, with real-time dependencies limited to a precedence. */
  public static List<Anomaly> ofLists(
      History<Transaction, Transaction> history, Precedence precedence) {
    return withUndecided(new ListAnalysis(history), precedence);
  }

  /**
   * Like {@link #ofLists(History, Precedence)}. If the search for an order of writes gives up, the
   * calling thread passes the anomaly that it could not rule out to {@code undecided}.
   */
  public static List<Anomaly> ofLists(
      History<Transaction, Transaction> history,
      Precedence precedence,
      Consumer<Anomaly> undecided) {
    return new ListAnalysis(history).run(precedence, undecided);
  }

  /**
   * Of transactions that write registers and read them.
   *
   * @throws IllegalArgumentException if a value is written to a key twice
   */
  public static List<Anomaly> ofRegisters(History<Transaction, Transaction> history) {
    return ofRegisters(history, Precedence.REAL_TIME);
  }

  /** Like {@link #ofRegisters(History)}, with real-time dependencies limited to a precedence. */
  public static List<Anomaly> ofRegisters(
      History<Transaction, Transaction> history, Precedence precedence) {
    return withUndecided(new RegisterAnalysis(history), precedence);
  }

  /**
   * Like {@link #ofRegisters(History, Precedence)}. If the search for an order of writes gives up,
   * the calling thread passes the anomaly that it could not rule out to {@code undecided}.
   */
  public static List<Anomaly> ofRegisters(
      History<Transaction, Transaction> history,
      Precedence precedence,
      Consumer<Anomaly> undecided) {
    return new RegisterAnalysis(history).run(precedence, undecided);
  }

  /** A caller who takes no separate report must not mistake a search that gave up for a pass. */
  private static List<Anomaly> withUndecided(Analysis analysis, Precedence precedence) {
    List<Anomaly> open = new ArrayList<>();
    List<Anomaly> all = new ArrayList<>(analysis.run(precedence, open::add));
    open.forEach(one -> all.add(Anomaly.of(one.kind(), "not ruled out: " + one.explanation())));
    return all;
  }
}
