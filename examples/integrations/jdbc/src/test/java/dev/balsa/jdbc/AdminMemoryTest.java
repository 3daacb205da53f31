// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bound on an operator's statement holds in each repeat, with other allocators and GCs. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class AdminMemoryTest {
  /** It needs 1.2 GB. */
  private static final String STATEMENT =
      "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 12000)"
          + " SELECT json_group_array(hex(zeroblob(50000 + i % 2))) FROM n";

  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({"-XX:+UseG1GC, true", "-XX:+UseZGC, true", "-XX:+UseZGC, false"})
  void eachRepeatIsStoppedAtTheSameSize(String collector, boolean usesJemalloc) throws Exception {
    Path output = root.resolve("output");
    ProcessBuilder command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                collector,
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                root.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    if (usesJemalloc) {
      Optional<Path> library = jemalloc();
      assumeTrue(library.isPresent(), "libjemalloc2 is not installed");
      command.environment().put("LD_PRELOAD", library.get().toString());
    }
    Process member = command.start();
    try {
      assertThat(member.waitFor()).as(Files.readString(output)).isZero();
    } finally {
      member.destroyForcibly();
    }
  }

  private static Optional<Path> jemalloc() {
    return Stream.of("lib/x86_64-linux-gnu", "lib/aarch64-linux-gnu", "lib64")
        .map(folder -> Path.of("/usr", folder, "libjemalloc.so.2"))
        .filter(Files::exists)
        .findFirst();
  }

  public static void main(String[] arguments) throws IOException {
    var machine = new Scripted(SqlDatabase.sqlite(), List.of("CREATE TABLE t (a)"));
    var group = SoleMember.start(Path.of(arguments[0]), machine, options -> {});
    long before = mebibytes("VmRSS");
    List<String> outcomes = new ArrayList<>();
    for (int run = 0; run < 4; run++) {
      outcomes.add(
          group
              .report(m -> new AdminSqlSource(m).report(STATEMENT, 9, 999))
              .handle((answer, failure) -> String.valueOf(failure))
              .join());
    }
    long peak = mebibytes("VmHWM") - before;
    System.out.println("the peak is " + peak + " MiB after " + outcomes);
    // While an allocator moves a growing buffer, the old and the new one are both resident.
    boolean holds = peak < 600 && outcomes.stream().allMatch(each -> each.contains("grew by over"));
    Runtime.getRuntime().halt(holds ? 0 : 1);
  }

  private static long mebibytes(String name) throws IOException {
    return Files.readAllLines(Path.of("/proc/self/status")).stream()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10)
        .sum();
  }
}
