// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
@Tag("always")
class ProgramTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sleep 60 & echo $! >$0",
        "(sleep 60 & echo $! >$0)",
        "trap '' TERM; sleep 60 & echo $! >$0"
      })
  @Tag("slow")
  void stopsAChildWhoseParentExitsAtOnce(String script) throws Exception {
    Path file = directory.resolve("child");
    Program program = new Program(List.of("sh", "-c", script, file.toString()));
    Program other = new Program(List.of("sleep", "60"));
    CompletableFuture<Integer> otherExit = other.start(1);
    assertThat(program.start(1).get()).isZero();
    ProcessHandle child =
        ProcessHandle.of(Long.parseLong(Files.readString(file).strip())).orElseThrow();
    try {
      assertThat(ProcessTable.hasExited(child)).isFalse();

      program.stop(Duration.ofSeconds(1));

      assertThat(ProcessTable.hasExited(child)).isTrue();
      assertThat(otherExit).isNotDone();
    } finally {
      child.destroyForcibly();
      other.stop(Duration.ofSeconds(1));
    }
  }
}
