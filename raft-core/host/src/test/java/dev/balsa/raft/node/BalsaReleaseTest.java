// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BalsaReleaseTest {
  @Test
  void printsTheLineThatTheBuildHasWritten() {
    String line = "0.1.0-SNAPSHOT preview 13 commit 0123456789ab";
    assertThat(BalsaRelease.parse(line))
        .isEqualTo(new BalsaRelease("0.1.0-SNAPSHOT", "13", "0123456789ab"))
        .hasToString(line);
  }

  @Test
  void isUnknownWithoutThatLine() {
    assertThat(BalsaRelease.parse(""))
        .isEqualTo(new BalsaRelease("unknown", "unknown", "unknown"))
        .hasToString("(not packaged)");
  }
}
