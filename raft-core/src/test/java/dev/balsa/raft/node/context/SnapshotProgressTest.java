// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SnapshotProgressTest {
  private final SnapshotProgress progress = new SnapshotProgress();

  /** Returns whether the counter has grown. */
  private boolean attempt(String verb, long index, long bytes) {
    long before = progress.advances();
    progress.begin(verb, index);
    progress.advanceTo(bytes);
    progress.end();
    return progress.advances() > before;
  }

  @Test
  void onlyAnAttemptThatGetsFurtherCounts() {
    assertThat(attempt("fetching", 7, 100)).isTrue();
    assertThat(attempt("fetching", 7, 100)).isFalse();
    assertThat(attempt("fetching", 7, 50)).isFalse();
    assertThat(attempt("fetching", 7, 101)).isTrue();
  }

  @Test
  void anotherSnapshotOrStepCountsFromItsBeginning() {
    attempt("verifying", 7, 100);
    assertThat(attempt("loading", 7, 0)).isTrue();
    assertThat(attempt("loading", 7, 1)).isTrue();
    assertThat(attempt("loading", 9, 0)).isTrue();
  }
}
