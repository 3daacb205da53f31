// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.context.TransferSpace;
import dev.balsa.raft.node.metrics.Meters;
import dev.balsa.raft.spi.SnapshotDigest;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Manifests, and the files that they describe. */
class StagingTest {
  private static final SnapshotMetadata SNAPSHOT =
      new SnapshotMetadata(new EntryId(2, 9), Members.none().and(1, "m1", "").membership());
  private static final String HASH = "ab".repeat(32);

  @TempDir Path root;
  private final Meters meters = new Meters();
  private final TransferSpace space = new TransferSpace();

  private static Manifest listing(Manifest.Item... files) {
    return new Manifest(SNAPSHOT, 2, List.of(files));
  }

  /** Corrects the checksum of a changed manifest. */
  private static byte[] sealed(byte[] bytes) {
    int length = bytes.length - Long.BYTES;
    return ByteBuffer.wrap(bytes)
        .putLong(length, SnapshotDigest.of(Arrays.copyOf(bytes, length)))
        .array();
  }

  @Tag("S17")
  @ParameterizedTest
  @ValueSource(
      strings = {"../x", "/x", "a/../../x", "a//b", "a/", ".", ".. ", "a\\b", "c:x", "a\nb"})
  void nameThatCouldLeaveTheDirectoryIsRefused(String name) throws IOException {
    String harmless = "Q".repeat(name.length());
    byte[] encoded = listing(new Manifest.Item(harmless, 1, HASH)).encode();
    byte[] changed =
        new String(encoded, StandardCharsets.ISO_8859_1)
            .replace((char) name.length() + harmless, (char) name.length() + name)
            .getBytes(StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> Manifest.decode(sealed(changed)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("is not allowed");
  }

  @Test
  void impossibleCountsAndSizesAreRefused() throws IOException {
    byte[] empty = listing().encode();
    ByteBuffer.wrap(empty).putInt(empty.length - 12, Integer.MAX_VALUE);
    assertThatThrownBy(() -> Manifest.decode(empty)).hasMessageContaining("corrupt");
    assertThatThrownBy(() -> Manifest.decode(sealed(empty)))
        .hasMessageContaining("limit is 100000");
    assertThatThrownBy(() -> Manifest.requireSize(1L << 31)).hasMessageContaining("limit");
    Manifest.Item huge = new Manifest.Item("a", Long.MAX_VALUE, HASH);
    assertThatThrownBy(() -> listing(huge, huge)).hasMessageContaining("out of order");
    assertThatThrownBy(() -> listing(huge, new Manifest.Item("b", 1, HASH)))
        .hasMessageContaining("impossible size");
    Staging staging = staging(listing(huge));
    staging.prepare(null, 0);
    assertThatThrownBy(staging::advance).hasMessageContaining("free disk space");
  }

  /** Announces a file that takes most of the free space; none of it is written. */
  private Staging largeTransfer(long group, AtomicBoolean isStopping) throws IOException {
    long size = root.toFile().getUsableSpace() / 10 * 7;
    Manifest manifest = listing(new Manifest.Item("a", size, HASH));
    Staging staging =
        new Staging(new MachineDirectory(root, group), manifest, meters, space, isStopping::get);
    staging.prepare(null, 0);
    assertThat(staging.advance()).isTrue();
    return staging;
  }

  @Test
  void concurrentTransfersShareTheFreeSpace() throws IOException {
    AtomicBoolean running = new AtomicBoolean();
    Staging first = largeTransfer(1, running);
    assertThatThrownBy(() -> largeTransfer(2, running))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("other transfers need " + first.bytes() + "; free disk space");
    try (SnapshotStore.Sink sink = first.sink(first.nextMissing(10))) {
      sink.write(new byte[10]);
    }
    assertThat(space.reservedBytes()).isEqualTo(first.bytes() - 10);

    space.release(first);
    AtomicBoolean isStopping = new AtomicBoolean();
    largeTransfer(2, isStopping);
    isStopping.set(true);
    assertThat(largeTransfer(3, running).bytes()).isEqualTo(space.reservedBytes());
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void foldersAndReceivedFilesAreAccessibleOnlyToTheirOwner() throws IOException {
    String hash = FileTrees.sha256(Files.writeString(root.resolve("x"), "x"), () -> false);
    Staging staging =
        staging(
            listing(
                new Manifest.Item("a/b", 1, hash),
                new Manifest.Item("copy", 1, hash),
                new Manifest.Item("empty", 0, HASH)));
    staging.prepare(null, 0);
    staging.advance();
    try (SnapshotStore.Sink sink = staging.sink(staging.nextMissing(1))) {
      sink.write('x');
    }
    staging.assemble(checkpoint -> {});
    try (Stream<Path> paths = Files.walk(root.resolve("group-1"))) {
      assertThat(paths.toList())
          .hasSize(6)
          .allSatisfy(
              path ->
                  assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                      .endsWith("------"));
    }
  }

  private Staging staging(Manifest manifest) {
    return new Staging(new MachineDirectory(root, 1), manifest, meters, space, () -> false);
  }

  private Path directory(String name, Map<String, String> files) throws IOException {
    for (Map.Entry<String, String> file : files.entrySet()) {
      Path path = root.resolve(name).resolve(file.getKey());
      Files.createDirectories(path.getParent());
      Files.writeString(path, file.getValue());
    }
    return root.resolve(name);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 100})
  void treeArrivesWholeAndEachContentOnce(int rangeBytes) throws IOException {
    Map<String, String> files =
        Map.of(
            "a", "", "b", "first", "c", "", "d/e/f", "first", "d/g", "local", "h", "xy", "i", "z");
    Path source = directory("source", files);
    CheckpointHasher hasher = new CheckpointHasher(source, Map.of());
    assertThat(hasher.advance()).isTrue();
    Manifest manifest = Manifest.decode(new Manifest(SNAPSHOT, 2, hasher.items()).encode());
    ServedCheckpoint served =
        new ServedCheckpoint(source, manifest, hasher.stamps(), meters.checkpointBytesSent);
    Staging staging = staging(manifest);
    staging.prepare(directory("own", Map.of("b", "other", "renamed", "local")), 0);
    assertThat(staging.advance()).isTrue();
    byte[] buffer = new byte[3];
    for (Staging.Range range; (range = staging.nextMissing(rangeBytes)) != null; ) {
      try (SnapshotStore.Source in = served.openFiles(range.end());
          SnapshotStore.Sink out = staging.sink(range)) {
        while (out.position() < in.size()) {
          out.write(buffer, 0, in.read(out.position(), buffer, 0, buffer.length));
        }
        out.commit();
      }
    }
    staging.assemble(checkpoint -> {});
    Map<String, String> arrived = new TreeMap<>();
    for (Map.Entry<String, Path> file :
        FileTrees.files(root.resolve("group-1/ready-9")).entrySet()) {
      arrived.put(file.getKey(), Files.readString(file.getValue()));
    }
    assertThat(arrived).isEqualTo(files);
    assertThat(meters.checkpointBytesReceived.value()).isEqualTo("firstxyz".length());
    assertThat(space.reservedBytes()).as("the copy of a twin").isEqualTo("first".length());
  }

  @Test
  void entryAfterTheSendersTermIsRefused() throws IOException {
    byte[] encoded = listing().encode();
    ByteBuffer.wrap(encoded).putLong(Integer.BYTES, 1);
    assertThatThrownBy(() -> Manifest.decode(sealed(encoded)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("later than the sender's term 1");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
  void unreadableOwnCheckpointDoesNotPreventTheTransfer() throws IOException {
    Path own = directory("own", Map.of("a", "text"));
    Files.createSymbolicLink(own.resolve("link"), own.resolve("gone"));
    Staging staging = staging(listing(new Manifest.Item("a", 4, HASH)));
    staging.prepare(own, 0);
    assertThat(staging.advance()).isTrue();
    assertThat(staging.nextMissing(100)).isEqualTo(new Staging.Range(0, 4));
    assertThat(own).doesNotExist();
  }

  @Test
  void ownFilesAreComparedInSlices() throws IOException {
    Path own = directory("own", Map.of("a", "x".repeat(CheckpointHasher.SLICE_BYTES), "b", "text"));
    Staging staging =
        staging(
            listing(
                new Manifest.Item("a", CheckpointHasher.SLICE_BYTES, HASH),
                new Manifest.Item("b", 4, FileTrees.sha256(own.resolve("b"), () -> false))));
    staging.prepare(own, 0);
    assertThat(staging.advance()).isFalse();
    assertThat(staging.advance()).isTrue();
    assertThat(meters.checkpointBytesReused.value()).isEqualTo(4);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
  void symbolicLinkIsNotServed() throws IOException {
    Path source = directory("source", Map.of("a", "text"));
    Files.createSymbolicLink(source.resolve("link"), source.resolve("a"));
    assertThatThrownBy(() -> new CheckpointHasher(source, Map.of()))
        .hasMessageContaining("not a regular file");
  }

  @Test
  void ownFileThatTheDatabaseHasOpenDoesNotPreventTheTransfer() throws IOException {
    Path own = Files.createDirectory(root.resolve("own"));
    Path file = Files.writeString(own.resolve("a"), "old");
    Staging staging = staging(listing(new Manifest.Item("a", 5, HASH)));
    // Unlike a channel, this stream keeps Windows from deleting the file.
    FileInputStream database = new FileInputStream(file.toFile());
    try (database) {
      staging.prepare(own, 0);
      assertThat(staging.advance()).isTrue();
    }
    assertThat(staging.nextMissing(10)).isEqualTo(new Staging.Range(0, 5));
  }
}
