// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.harness.json.Json;
import java.util.List;

/**
 * What came of a check.
 *
 * @param verdict the answer
 * @param details figures, and what is wrong
 * @param picture a page that shows what is wrong; null if there is none
 */
public record Findings(Verdict verdict, ObjectNode details, String picture) {
  /** Of a thousand things that are wrong the first few say it all. */
  private static final int MOST_TOLD = 20;

  private static final int MAX_ERROR_LENGTH = 4_000;

  /** Without a picture. */
  Findings(Verdict verdict, ObjectNode details) {
    this(verdict, details, null);
  }

  /** Valid if nothing is wrong. */
  static Findings of(List<String> wrong) {
    ObjectNode details = Json.object().put("error-count", wrong.size());
    ArrayNode errors = details.putArray("errors");
    wrong.stream().limit(MOST_TOLD).map(Findings::shorten).forEach(errors::add);
    return new Findings(wrong.isEmpty() ? Verdict.VALID : Verdict.INVALID, details);
  }

  private static String shorten(String error) {
    return error.length() <= MAX_ERROR_LENGTH
        ? error
        : error.substring(0, MAX_ERROR_LENGTH) + "...";
  }

  /**
   * The errors of a check that compares final reads. Without any it reports just that, first, which
   * says nothing against the nodes.
   */
  static Findings ofConvergence(History<?, ?> history, List<String> wrong) {
    if (Recording.hasFinalRead(history)) {
      return of(wrong);
    }
    return of(wrong.subList(1, wrong.size())).incomplete();
  }

  /** Of a check of sums. A lack of final reads gets its reason where those reads are counted. */
  static Findings ofSums(History<?, ?> history, List<String> wrong, List<String> undecided) {
    return Recording.hasFinalRead(history)
        ? of(wrong).undecided(undecided)
        : of(wrong).incomplete();
  }

  /** The same for a test that did not run its course: it may be invalid, but not valid. */
  public Findings incomplete() {
    return new Findings(verdict.and(Verdict.UNKNOWN), details, picture);
  }

  /**
   * The same if a check had to leave something open: a violation stands, but valid becomes unknown.
   */
  public Findings undecided(List<String> reasons) {
    return verdict == Verdict.VALID && !reasons.isEmpty()
        ? new Findings(Verdict.UNKNOWN, details.put("failure", reasons.get(0)), picture)
        : this;
  }

  /**
   * A node that does not answer the final reads may hold anything.
   *
   * @param count how many nodes answered the final read
   * @param nodes how many there are
   */
  public Findings withFinalReads(int count, int nodes) {
    details.put("final-reads", count);
    return count < nodes ? incomplete() : this;
  }
}
