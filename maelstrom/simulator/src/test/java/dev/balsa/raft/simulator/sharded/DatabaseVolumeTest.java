// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.coverage.Marks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DatabaseVolumeTest {
  @Test
  void durableWritesAreOwedUnlessARestoreHasSetTheirFilesAside(@TempDir Path path)
      throws IOException {
    DatabaseVolume volume = new DatabaseVolume(path);
    Marks marks = new Marks();
    volume.flushed.put(4L, 16L);
    volume.beginRestore(4);
    assertThat(volume.promised(4, marks)).isEqualTo(16);

    Files.createDirectory(path.resolve("lost-replaced-1-group-4"));
    volume.beginRestore(4); // the attempt is repeated before any database has opened
    assertThat(volume.promised(4, marks)).isZero();

    volume.flushed.put(4L, 20L);
    assertThat(volume.promised(4, marks)).isEqualTo(20);
  }
}
