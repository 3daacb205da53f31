// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class StorageFaultsTest {
  @Test
  @EnabledOnOs(OS.LINUX)
  void theFreeSpaceDecidesForAnIoErrorInAnUnknownLanguage(@TempDir Path roomy) {
    Path full = Path.of("/proc"); // reports no free space
    Exception failure = new UncheckedIOException(new IOException("Kein Platz"));

    assertThat(StorageFaults.isDiskFull(failure, full)).isTrue();
    assertThat(StorageFaults.isDiskFull(failure, roomy)).isFalse();
    assertThat(StorageFaults.isDiskFull(new IllegalStateException("a bug"), full)).isFalse();
  }
}
