// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static dev.balsa.rocksdb.ScriptMachine.keyed;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.Env;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.SstFileManager;

class RocksFaultsTest {
  private static final Consumer<Options> PLAIN =
      options -> options.setCompressionType(CompressionType.NO_COMPRESSION);

  @TempDir private Path root;

  private ScriptMachine open(Consumer<Options> tuning) throws IOException {
    return new ScriptMachine(tuning).openIn(root.resolve("db"), false);
  }

  /** Leaves one value of 20,000 bytes in the database's files and in the returned checkpoint. */
  private Path fill(Consumer<Options> tuning) throws IOException {
    try (ScriptMachine machine = open(tuning)) {
      machine.applyAll(List.of(keyed("a", "put,a," + "x".repeat(20_000) + ";put,b,1")));
      machine.checkpoint(root.resolve("checkpoint"));
    }
    return root.resolve("checkpoint");
  }

  @Test
  void aReplayWithOtherWritesIsNotCommitted() throws Exception {
    try (ScriptMachine machine = open(PLAIN)) {
      TypedControl.find(machine).orElseThrow().skipper().compareReplays(0, 0);
      List<byte[]> failing = List.of(keyed("a", "put,a,1"), new byte[0]);
      for (int run = 0; run < 2; run++) {
        assertThatThrownBy(() -> machine.applyAll(failing)).hasMessageContaining("not decode");
        machine.reopenAfterFailure();
      }

      assertThatThrownBy(() -> machine.applyAll(List.of(keyed("a", "put,a,2"))))
          .hasMessageContaining("other writes than its first run");

      assertThat(machine.reopenAfterFailure()).isZero();
      assertThat(machine.run("get,a")).isEqualTo("[none]");
    }
  }

  private static Path file(Path directory, String part) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.getFileName().toString().contains(part)).findAny().get();
    }
  }

  /** Replaces the file, so that its hard links keep their content. */
  private static void zero(Path file, int from, int to) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, from, Math.min(to, bytes.length), (byte) 0);
    Files.delete(file);
    Files.write(file, bytes);
  }

  private static Map<Path, Integer> contents(Path directory) throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  @EnabledIfSystemProperty(named = "sun.jnu.encoding", matches = "UTF-8")
  void aPathWithACharacterBeyondTheBasicPlaneNeedsASymbolicLink() throws Exception {
    Path parent = root;
    root = Files.createDirectory(parent.resolve("home-" + Character.toString(0x1F600)));
    assertThatThrownBy(() -> open(PLAIN))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll(root.toString(), "U+FFFF", "symbolic link");

    root = Files.createSymbolicLink(parent.resolve("home"), root);
    Path checkpoint = fill(PLAIN);
    try (ScriptMachine other = new ScriptMachine(PLAIN).openIn(root.resolve("other"), false)) {
      other.verifyCheckpoint(checkpoint);
      other.install(checkpoint, 1);
      assertThat(other.run("get,b")).contains("1");
    }
    assertThat(root.resolve("other/CURRENT")).exists();
  }

  @Test
  void anInstallLeavesAStrayFolderAlone() throws Exception {
    Path checkpoint = fill(PLAIN);
    Path stray = Files.createDirectories(root.resolve("db/lost+found/inner"));
    try (ScriptMachine machine = open(PLAIN)) {
      machine.install(checkpoint, 1);
    }
    assertThat(stray).exists();
  }

  private static void assertCorrupt(Path checkpoint) {
    try (ScriptMachine unopened = new ScriptMachine(PLAIN)) {
      assertThatThrownBy(() -> unopened.verifyCheckpoint(checkpoint))
          .isInstanceOf(CorruptDataException.class);
    }
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, cause -> cause != null, Throwable::getCause);
  }

  @Test
  void verifyingChangesNoFileAndFindsAZeroedBlockOrAMissingFile() throws IOException {
    Path checkpoint = fill(PLAIN);
    Map<Path, Integer> before = contents(checkpoint);
    try (ScriptMachine machine = open(PLAIN)) {
      machine.verifyCheckpoint(checkpoint);
    }
    assertThat(contents(checkpoint)).isEqualTo(before);
    zero(file(checkpoint, ".sst"), 4096, 8192);
    assertCorrupt(checkpoint);
    Files.delete(file(checkpoint, ".sst"));
    assertCorrupt(checkpoint);
  }

  @Test
  void verifyingFindsACorruptBlobFile() throws IOException {
    Path checkpoint = fill(PLAIN.andThen(options -> options.setEnableBlobFiles(true)));
    zero(file(checkpoint, ".blob"), 4096, 8192);
    assertCorrupt(checkpoint);
  }

  @Test
  void verifyingFindsAManifestThatHasLostItsEnd() throws IOException {
    Path second = root.resolve("second");
    try (ScriptMachine machine = open(PLAIN)) {
      machine.checkpoint(root.resolve("first"));
      machine.applyAll(List.of(keyed("a", "put,a,1")));
      machine.checkpoint(second);
    }
    int shorter = (int) Files.size(file(root.resolve("first"), "MANIFEST"));
    zero(file(second, "MANIFEST"), shorter, Integer.MAX_VALUE);
    assertCorrupt(second);
  }

  @Test
  void corruptionIsReportedFromAReadAndFailsABatchThatCatchesIt() throws Exception {
    Path checkpoint = fill(PLAIN);
    zero(file(root.resolve("db"), ".sst"), 4096, 8192);
    try (ScriptMachine machine = open(PLAIN)) {
      assertThat(machine.run("try,a")).isEqualTo("[caught]");
      assertThat(machine.failures).singleElement().isInstanceOf(CorruptDataException.class);
      assertThatThrownBy(() -> ScriptMachine.bytesOf(machine.canonicalState()))
          .isInstanceOf(CorruptDataException.class);
      for (String script : List.of("put,c,1;try,a", "put,c,1;try,a;reject")) {
        assertThatThrownBy(
                () -> machine.applyAll(List.of(ScriptMachine.SETTINGS, keyed("c", script))))
            .matches(e -> causes(e).anyMatch(CorruptDataException.class::isInstance));
        assertThatThrownBy(() -> machine.commit(3)).hasCauseInstanceOf(CorruptDataException.class);
        assertThat(machine.reopenAfterFailure()).isEqualTo(1);
      }
      machine.run("put,c,1");
      machine.install(checkpoint, 1);
      assertThat(machine.run("try,a;get,c")).isEqualTo("[none]");
    }
  }

  @Test
  void aDatabaseThatDoesNotOpenKeepsItsFilesAndCanBeReplaced() throws Exception {
    Path checkpoint = fill(PLAIN);
    Files.delete(root.resolve("db/CURRENT"));
    try (ScriptMachine machine = new ScriptMachine(PLAIN)) {
      assertThatThrownBy(() -> machine.openIn(root.resolve("db"), false))
          .isInstanceOf(CorruptDataException.class);
      assertThat(file(root.resolve("db"), ".sst")).exists();
      machine.install(checkpoint, 1);
      assertThat(machine.run("get,b")).isEqualTo("[1]");
    }
  }

  @Test
  void afterAFullDiskItReopensWithoutTheFailedBatch() throws Exception {
    RocksDB.loadLibrary();
    try (SstFileManager space = new SstFileManager(Env.getDefault());
        ScriptMachine machine = open(options -> options.setSstFileManager(space))) {
      machine.applyAll(List.of(keyed("a", "put,a,1")));
      space.setMaxAllowedSpaceUsage(1);
      assertThatThrownBy(() -> machine.checkpoint(root.resolve("checkpoint")))
          .isInstanceOf(TransientStorageException.class);
      List<byte[]> batch = List.of(keyed("b", "get,a;put,a,2"));
      assertThatThrownBy(() -> machine.applyAll(batch))
          .matches(e -> causes(e).anyMatch(TransientStorageException.class::isInstance));
      space.setMaxAllowedSpaceUsage(0);
      assertThat(machine.reopenAfterFailure()).isEqualTo(1);
      assertThat(machine.applyAll(batch).get(0).value()).isEqualTo("[1]");
      assertThat(machine.run("get,a")).isEqualTo("[2]");
    }
  }

  @Test
  void aViewOmitsLaterBatchesAndEndsWithTheDatabase() throws IOException {
    ScriptMachine machine = open(PLAIN);
    machine.applyAll(List.of(keyed("a", "put,a,1")));
    byte[] before = ScriptMachine.bytesOf(machine.canonicalState());
    var view = machine.canonicalState();
    machine.applyAll(List.of(keyed("b", "put,a,2")));
    assertThat(ScriptMachine.bytesOf(view)).isEqualTo(before);
    assertThat(ScriptMachine.bytesOf(machine.canonicalState())).isNotEqualTo(before);
    var forgotten = machine.canonicalState();
    machine.close();
    assertThatThrownBy(() -> ScriptMachine.bytesOf(forgotten)).hasMessageContaining("released");
  }

  @Test
  void strictModeRefusesAWriteInARead() throws Exception {
    try (ScriptMachine machine = new ScriptMachine(PLAIN).openIn(root.resolve("db"), true)) {
      machine.applyAll(List.of(keyed("a", "put,a,1")));
      for (String write : List.of("put,a,2", "delete,a")) {
        assertThatThrownBy(() -> machine.run(write)).hasMessageContaining("only for apply");
      }
      assertThat(machine.applyAll(List.of(keyed("b", "get,a"))).get(0).value()).isEqualTo("[1]");
    }
  }

  @Test
  void aNewDatabaseRefusesUnsafeOptionsBeforeItCreatesAFile() {
    Consumer<Options> unsafe =
        options -> options.setCompactionStyle(CompactionStyle.FIFO).setWalDir(root.toString());
    try (ScriptMachine machine = new ScriptMachine(unsafe)) {
      assertThatThrownBy(() -> machine.openIn(root.resolve("db"), true))
          .hasMessageContainingAll("FIFO deletes data", "setWalDir", "remove it");
    }
    assertThat(root.resolve("db")).isEmptyDirectory();
  }

  @Test
  void filesOfAnEarlierReleaseKeepTheOptionsThatTheyNeed() throws Exception {
    RocksDB.loadLibrary();
    Consumer<Options> reversed =
        options -> options.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR);
    try (Options options = new Options()) {
      reversed.accept(options.setCreateIfMissing(true));
      try (RocksDB db = RocksDB.open(options, root.resolve("db").toString())) {
        db.put("da".getBytes(UTF_8), "1".getBytes(UTF_8));
      }
    }
    for (boolean isRetry : new boolean[] {false, true}) {
      try (ScriptMachine machine = new ScriptMachine(reversed).openIn(root.resolve("db"), true)) {
        var result = machine.applyAll(List.of(keyed("a", "get,a"))).get(0);
        assertThat(result.value()).isEqualTo("[1]");
        assertThat(result.isDuplicate()).isEqualTo(isRetry);
      }
    }
  }
}
