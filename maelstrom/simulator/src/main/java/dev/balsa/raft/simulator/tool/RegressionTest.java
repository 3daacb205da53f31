// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.simulator.Faults;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The source of a JUnit test that runs one schedule of faults. A schedule outlives changes of what
 * a seed would draw.
 *
 * @param packageName where the test belongs
 * @param subject what is simulated, as {@code Simulation.of} takes it
 * @param seed from which everything else follows
 * @param members how many there are
 * @param seconds how many virtual seconds of faults
 * @param settings faults whose settings the schedule gets
 * @param property what was broken
 */
record RegressionTest(
    String packageName,
    String subject,
    long seed,
    int members,
    long seconds,
    Faults settings,
    String property) {
  /** The schedule with the settings of other faults. */
  static Faults like(Faults settings, Faults schedule) {
    Faults faults = settings.mustRecover() ? schedule : schedule.beyondRecovery();
    faults = settings.hasRepair() ? faults.withRepair() : faults;
    faults = faults.focusedOn(settings.focus());
    return settings.isWithoutPreVote() ? faults.withoutPreVote() : faults;
  }

  private String calls() {
    return (settings.mustRecover() ? "" : ".beyondRecovery()")
        + (settings.hasRepair() ? ".withRepair()" : "")
        + (settings.isWithoutPreVote() ? ".withoutPreVote()" : "")
        + (settings.focus().isEmpty() ? "" : ".focusedOn(\"" + settings.focus() + "\")");
  }

  /** A test with these faults. */
  String source(List<String> strikes) {
    String name = "Seed" + Long.toUnsignedString(seed) + "Test";
    String schedule =
        strikes.stream()
            .map(strike -> "            \"" + strike + "\"")
            .collect(Collectors.joining(",\n"));
    return String.join(
        "\n",
        "// SPDX-License-Identifier: Apache-2.0",
        "package " + packageName + ";",
        "",
        "import static org.assertj.core.api.Assertions.assertThat;",
        "",
        "import dev.balsa.raft.simulator.Faults;",
        "import dev.balsa.raft.simulator.SeedResult;",
        "import dev.balsa.raft.simulator.Simulation;",
        "import java.time.Duration;",
        "import org.junit.jupiter.api.Test;",
        "",
        "/** Once broke: " + property + ". */",
        "class " + name + " {",
        "  @Test",
        "  void keepsItsPromises() {",
        "    Faults faults =",
        "        Faults.exactly(",
        schedule + ")" + calls() + ";",
        "    SeedResult result =",
        "        Simulation.of(" + subject + ")",
        "            .members(" + members + ")",
        "            .duration(Duration.ofSeconds(" + seconds + "))",
        "            .faults(faults)",
        "            .run(" + seed + "L);",
        "    assertThat(result.violation()).isNull();",
        "  }",
        "}",
        "");
  }
}
