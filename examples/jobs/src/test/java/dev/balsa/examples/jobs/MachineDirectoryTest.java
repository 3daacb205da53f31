// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.server.BalsaServer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The server's {@code machine-dir}. It is tested in this module, which has a database. */
@Tag("slow")
class MachineDirectoryTest {
  @TempDir Path directory;

  private static void run(Path data, String machines) throws Exception {
    var settings =
        Map.of(
            "id",
            1,
            "members",
            "1=127.0.0.1:0",
            "wal.segment-bytes",
            "1MB",
            "data-dir",
            data,
            "machine-dir",
            machines);
    try (var server = BalsaServer.of(new JobQueue()).start(settings)) {
      await(server::isReady);
    }
  }

  @Test
  void aLogInPlaceNeedsTheDirectoryOfItsDatabase() throws Exception {
    Path databases = directory.resolve("databases");
    run(directory, databases.toString());
    assertThat(databases).isNotEmptyDirectory();
    assertThat(directory.resolve("machines")).doesNotExist();

    Path log = directory.resolve("wal");
    assertThatThrownBy(() -> run(log, "")).hasMessageContaining("balsa.machine-dir: is not set");
    assertThatThrownBy(() -> run(log, log + "/db")).hasMessageContaining("must be outside");
    run(log, databases.toString());
  }
}
