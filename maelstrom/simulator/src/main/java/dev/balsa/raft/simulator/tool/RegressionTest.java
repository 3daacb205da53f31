// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.simulator.Faults;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The source of a JUnit test that runs one schedule of faults. A schedule outlives changes of what
 * a seed would draw.
 *
 * @param subject what is simulated
 * @param property what was broken
 * @param firstLevel the feature level at which the hosts start
 */
record RegressionTest(Subject subject, String property, int firstLevel) {
  private String levelCall() {
    return firstLevel < RaftHost.supportedFeatureLevel()
        ? ".fromFeatureLevel(" + firstLevel + ")"
        : "";
  }

  private String calls() {
    Faults settings = subject.profile().faults();
    return (settings.mustRecover() ? "" : ".beyondRecovery()")
        + (settings.hasRepair() ? ".withRepair()" : "")
        + (settings.isWithoutPreVote() ? ".withoutPreVote()" : "")
        + (settings.focus().isEmpty() ? "" : ".focusedOn(\"" + settings.focus() + "\")");
  }

  /** A test with these faults. */
  String source(List<String> strikes) {
    long seed = subject.seed();
    boolean needsProfile = subject.needsProfile();
    String name = "Seed" + Long.toUnsignedString(seed) + "Test";
    String schedule =
        strikes.stream()
            .map(strike -> "            \"" + strike + "\"")
            .collect(Collectors.joining(",\n"));
    return String.join(
        "\n",
        "// SPDX-License-Identifier: Apache-2.0",
        "package " + subject.packageName() + ";",
        "",
        "import static org.assertj.core.api.Assertions.assertThat;",
        "",
        "import dev.balsa.raft.simulator.Faults;",
        (needsProfile ? "import dev.balsa.raft.simulator.Profile;\n" : "")
            + "import dev.balsa.raft.simulator.SeedResult;",
        "import dev.balsa.raft.simulator." + subject.source().split("\\.", 2)[0] + ";",
        "import java.time.Duration;",
        "import org.junit.jupiter.api.Test;",
        "",
        "/** Once broke: " + property + ". */",
        "class " + name + " {",
        "  @Test",
        "  void keepsItsPromises() {",
        "    Faults faults =",
        needsProfile
            ? "        Profile.named(\"" + subject.profile().name() + "\").faults().only("
            : "        Faults.exactly(",
        schedule + ")" + (needsProfile ? "" : calls()) + levelCall() + ";",
        "    SeedResult result =",
        "        " + subject.source(),
        "            .duration(Duration.ofSeconds(" + subject.length().toSeconds() + "))",
        "            .faults(faults)",
        "            .run(" + seed + "L);",
        "    assertThat(result.violation()).isNull();",
        "  }",
        "}",
        "");
  }
}
