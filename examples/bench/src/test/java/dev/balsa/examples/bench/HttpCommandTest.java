// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs {@code bench http} for too short a time to say anything about speed. */
@Timeout(300)
@Tag("always")
class HttpCommandTest {
  @Test
  @Tag("e2e")
  void bothProtocolsServeCommandsAndQueries() {
    StringWriter out = new StringWriter();
    PrintWriter writer = new PrintWriter(out);

    assertThat(Bench.run(writer, writer, "http", "--warm-up=0", "--rounds=1"))
        .as("%s", out)
        .isZero();
    assertThat(out.toString()).containsPattern("with a key\\|\\d").containsPattern("query\\|\\d");
  }
}
