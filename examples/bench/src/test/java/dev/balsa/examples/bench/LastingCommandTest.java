// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bench lasting} at a size too small to say anything about speed. */
@Timeout(600)
class LastingCommandTest {
  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();

  @Test
  @Tag("e2e")
  @Tag("extended")
  void noCallFailsInThreeTimesToLive() {
    Path plot = directory.resolve("lasting.svg");
    int status =
        run("lasting", "--rate=20", "--time-to-live-seconds=8", "--periods=3", "--plot=" + plot);

    assertThat(status).as("%s", out).isZero();
    assertThat(out.toString()).contains("none failed, and the balance counts each once");
    assertThat(plot).content().contains("Slowest command", "16 s").doesNotContain("NaN");
  }

  @Test
  void badOptionsAreRefusedBeforeTheRun() {
    assertThat(run("lasting", "--periods=2")).isEqualTo(2);
    assertThat(run("lasting", "--plot=" + directory)).isEqualTo(2);
    assertThat(out.toString()).contains("--periods must be 3 to 24", "existing directory");
  }

  private int run(String... arguments) {
    return Bench.run(new PrintWriter(out), new PrintWriter(out), arguments);
  }
}
