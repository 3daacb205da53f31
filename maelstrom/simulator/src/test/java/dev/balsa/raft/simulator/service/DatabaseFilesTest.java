// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DatabaseFilesTest {
  @TempDir Path directory;
  private final DatabaseFiles files = new DatabaseFiles(SeededRandom.ofSeed(1));

  /** Flushes "a", appends "bc", closes with "d" appended, and returns what the crash leaves. */
  private String afterCrash(CrashMode mode) throws IOException {
    Path log = directory.resolve("wal");
    files.onOpening(directory);
    Files.writeString(log, "a");
    files.onFlushed(files.now(), 1);
    Files.writeString(log, "abc");
    files.beforeClose();
    Files.writeString(log, "abcd");
    files.crash(mode);
    return Files.readString(log);
  }

  @Test
  void aNewFileIsNotCutWithoutALog() throws IOException {
    Files.writeString(directory.resolve("state"), "renamed into place");
    assertNeverCut(FileImage.EMPTY);
  }

  @Test
  void sqlitePagesAreNotCut() throws IOException {
    Files.writeString(directory.resolve("db"), "");
    FileImage before = FileImage.of(directory);
    Files.writeString(directory.resolve("db"), "SQLite format 3 and pages");
    assertNeverCut(before);
  }

  private void assertNeverCut(FileImage before) {
    FileImage after = FileImage.of(directory);
    for (int seed = 0; seed < 20; seed++) {
      assertThat(before.towards(after, SeededRandom.ofSeed(seed))).isIn(before, after);
    }
  }

  @Test
  void aKillKeepsTheFilesButNotWhatCloseWrites() throws IOException {
    assertThat(afterCrash(CrashMode.KEEP_ALL)).isEqualTo("abc");
  }

  @Test
  void aPowerLossKeepsWhatWasFlushed() throws IOException {
    assertThat(afterCrash(CrashMode.LOSE_ALL)).isEqualTo("a");
  }

  @Test
  void aTornPowerLossKeepsAnyPrefixOfAnAppend() throws IOException {
    Set<String> seen = new TreeSet<>();
    for (int i = 0; i < 30; i++) {
      seen.add(afterCrash(CrashMode.KEEP_PREFIX));
    }
    assertThat(seen).containsExactly("a", "ab", "abc");
  }
}
