// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisabledOnOs(OS.WINDOWS)
class LostDirectoryTest {
  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(strings = {"link", "lost+found", ".keep"})
  void theOldAndTheNewLogStayOnTheVolume(String sign) throws Exception {
    Path volume = Files.createDirectory(root.resolve("volume"));
    boolean isLink = sign.equals("link");
    Path kept =
        isLink
            ? Files.createSymbolicLink(root.resolve(sign), volume)
            : Files.createDirectory(volume.resolve(sign));
    LostDirectory lost = new LostDirectory(isLink ? kept : volume);
    assertThat(lost.holdsSomething()).isFalse();
    lost.makeAnew(1, 1, null);

    Path refuge = lost.refuge();
    lost.moveTo(refuge);
    lost.makeAnew(1, 2, refuge);

    assertThat(kept).exists();
    assertThat(lost.refuge()).hasFileName(".damaged-2");
    assertThat(memberOf(volume)).isEqualTo(2);
    assertThat(memberOf(volume.resolve(".damaged-1"))).isEqualTo(1);
  }

  private static long memberOf(Path directory) throws IOException {
    try (Wal wal = Wal.open(WalConfig.of(directory).withSegmentBytes(1 << 20))) {
      return wal.identity().member().id();
    }
  }
}
