// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code .ci/windows} runs this test. */
@EnabledOnOs(OS.WINDOWS)
class WindowsProcessesTest {
  /** Stands in for a member. */
  public static void main(String[] arguments) {
    List.of(arguments).forEach(System.out::println);
  }

  @Test
  void flagsReachTheMemberUnchanged(@TempDir Path root) throws IOException {
    List<String> flags =
        List.of("--cors", "*", "", "{\"a b\": 1}", "a\\\"b", "C:\\a b\\", "a *\\", "last");
    Path options = Files.writeString(root.resolve("options"), getClass().getName());
    Path log = root.resolve("log");
    long pid = WindowsProcesses.start(options.toString(), flags, log);
    assertThat(Processes.await(Duration.ofSeconds(60), () -> Processes.hasEnded(pid))).isTrue();
    assertThat(Files.readAllLines(log)).endsWith(flags.toArray(String[]::new));
  }
}
