// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointHasherTest {
  @TempDir Path root;

  private Path file(String name, int size) throws IOException {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    Files.createDirectories(root.resolve(name).getParent());
    return Files.write(root.resolve(name), bytes);
  }

  @Test
  void largeFileIsHashedInSlices() throws IOException {
    Path file = file("a", CheckpointHasher.SLICE_BYTES + 1);
    CheckpointHasher hasher = new CheckpointHasher(root, Map.of());
    assertThat(hasher.advance()).isFalse();
    assertThat(hasher.advance()).isTrue();
    assertThat(hasher.items().get(0).sha256()).isEqualTo(FileTrees.sha256(file, () -> false));
  }

  @Test
  void fileThatChangesMeanwhileIsRefused() throws IOException {
    Path file = file("a", 10);
    CheckpointHasher hasher = new CheckpointHasher(root, Map.of());
    Files.write(file, new byte[1], StandardOpenOption.APPEND);
    assertThatThrownBy(hasher::advance).hasMessageContaining("changed after the checkpoint");
  }

  @Test
  void onlyTheSameOldFileKeepsItsHash() throws IOException {
    FileTime old = FileTime.fromMillis(1_000_000);
    int size = CheckpointHasher.MIN_CACHED_BYTES;
    Path linked = Files.setLastModifiedTime(file("1/linked", size), old);
    Files.setLastModifiedTime(file("1/replaced", size), old);
    Files.setLastModifiedTime(file("1/small", size - 1), old);
    file("1/recent", size);
    Files.setLastModifiedTime(
        root.resolve("1"), Files.getLastModifiedTime(root.resolve("1/recent")));
    CheckpointHasher first = new CheckpointHasher(root.resolve("1"), Map.of());
    assertThat(first.advance()).isTrue();
    assertThat(first.cache().keySet())
        .extracting(CheckpointHasher.Stamp::name)
        .containsExactlyInAnyOrder("linked", "replaced");

    first.cache().replaceAll((file, hash) -> "cached");
    Path replaced = Files.setLastModifiedTime(file("2/replaced", size), old);
    Files.createLink(root.resolve("2/linked"), linked);
    CheckpointHasher second = new CheckpointHasher(root.resolve("2"), first.cache());
    assertThat(second.advance()).isTrue();
    assertThat(second.items())
        .extracting(Manifest.Item::sha256)
        .containsExactly("cached", FileTrees.sha256(replaced, () -> false));
  }
}
