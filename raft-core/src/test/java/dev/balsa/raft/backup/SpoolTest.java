// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpoolTest {
  private static final int MIB = 1 << 20;

  @Test
  void copyStopsBeforeItFillsTheDisk(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("copy");
    Spool.Disk disk = () -> 65L * MIB - Files.size(file);
    try (Spool spool = new Spool(new ByteArrayInputStream(new byte[4 * MIB]), file, disk)) {
      assertThatThrownBy(() -> spool.transferTo(OutputStream.nullOutputStream()))
          .hasMessageContaining("restore from a file");
    }
    assertThat(Files.size(file)).isEqualTo(2 * MIB);
  }
}
