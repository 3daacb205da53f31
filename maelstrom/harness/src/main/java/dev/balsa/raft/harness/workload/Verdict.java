// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.workload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.TextNode;

/** What a check comes to. */
public enum Verdict {
  /** Nothing is wrong. */
  VALID(BooleanNode.TRUE),
  /** It cannot be said: too little happened, or the search was given up. */
  UNKNOWN(TextNode.valueOf("unknown")),
  /** The answers cannot all be right. */
  INVALID(BooleanNode.FALSE);

  private final JsonNode word;

  Verdict(JsonNode word) {
    this.word = word;
  }

  /** As results are written: {@code true}, {@code "unknown"}, {@code false}. */
  public JsonNode word() {
    return word;
  }

  /** The worse of the two. */
  public Verdict and(Verdict other) {
    return compareTo(other) >= 0 ? this : other;
  }

  /** The words of Jepsen's verdict line, which scripts search the output for. */
  public String jepsenLine() {
    return switch (this) {
      case VALID -> "Everything looks good!";
      case UNKNOWN -> "Errors occurred during analysis, but no anomalies found.";
      case INVALID -> "Analysis invalid!";
    };
  }
}
