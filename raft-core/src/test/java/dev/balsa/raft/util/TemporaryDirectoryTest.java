// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class TemporaryDirectoryTest {
  private static final String PROPERTY = "java.io.tmpdir";

  private final String original = System.getProperty(PROPERTY);
  @TempDir Path data;

  @AfterEach
  void restore() {
    System.setProperty(PROPERTY, original);
  }

  private Path parentWith(Object systemDirectory) throws IOException {
    System.setProperty(PROPERTY, systemDirectory.toString());
    try (TemporaryDirectory created = TemporaryDirectory.create(data)) {
      Files.writeString(created.path().resolve("file"), "text");
      return created.path().getParent();
    }
  }

  @Test
  void theDataDirectoryIsUsedUnlessTheUserHasChosenAnother() throws IOException {
    assertThat(parentWith("/tmp")).isEqualTo(data);
    assertThat(data).isEmptyDirectory();
    Path chosen = Files.createDirectory(data.resolve("chosen"));
    assertThat(parentWith(chosen)).isEqualTo(chosen).isEmptyDirectory();
  }

  private Path lockOf(String name) throws IOException {
    return Files.write(Files.createDirectory(data.resolve(name)).resolve("lock"), new byte[1]);
  }

  @Test
  void onlyWhatAnEndedProcessHasLeftIsDeleted() throws IOException {
    Path abandoned = lockOf(".balsa-tmp-killed");
    Path used = lockOf(".balsa-tmp-running");
    Path foreign = lockOf("other");
    try (FileChannel owner = FileChannel.open(used, StandardOpenOption.WRITE)) {
      var _ = owner.lock();
      parentWith("/tmp");
    }
    assertThat(abandoned.getParent()).doesNotExist();
    assertThat(used).exists();
    assertThat(foreign).exists();
  }

  @Test
  void anUnusableDirectoryIsNamedWithTheRemedy() throws IOException {
    Path file = Files.createFile(data.resolve("file"));

    assertThatThrownBy(() -> parentWith(file))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll(file.toString(), "set java.io.tmpdir");
  }
}
