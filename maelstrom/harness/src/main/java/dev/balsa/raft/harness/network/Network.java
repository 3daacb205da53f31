// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.network;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.harness.network.Interference.Cause;
import java.util.Set;
import java.util.function.Consumer;

/** What lies between nodes, as faults and reports see it. Safe for use by any thread. */
public interface Network {
  /** A way from one node to another. */
  record Link(String from, String to) {}

  /** Replaces the links that the ordinary partition cuts. */
  default void cut(Set<Link> links) {
    cut(Cause.PARTITION, links);
  }

  /** Replaces the links that this fault cuts. Those of other faults stay cut. */
  void cut(Cause cause, Set<Link> links);

  /** What the faults have done to messages. */
  Interference interference();

  /** How much each node talks to its peers. */
  Traffic traffic();

  /** So large a share of what nodes send to nodes is lost. */
  void lose(double share);

  /** So large a share of the messages between nodes arrives twice. */
  void repeat(double share);

  /**
   * Whether messages can arrive twice here.
   *
   * @return false if nodes talk over connections, on which nothing does
   */
  boolean canRepeat();

  /** Who is told of each message when it is sent, as a line; must not block. */
  void onSend(Consumer<String> told);

  /** Who is told of each message when it arrives, as a line; must not block. */
  void onReceive(Consumer<String> told);

  /** What was said, and when it was heard. */
  Journal journal();

  /**
   * Tells what was carried.
   *
   * @param report where to
   * @param operations how many requests clients have made
   */
  void report(ObjectNode report, int operations);
}
