// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.raft.backup.BackupException.Reason;
import dev.balsa.raft.lease.LeaseReads;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BackupFormatTest {
  private static final Instant TIME = Instant.parse("2026-01-02T03:04:05Z");
  private static final String LONG_NAME = "d/" + "n".repeat(150);

  @TempDir Path root;

  private record Image(BackupPart part, Map<String, String> files) implements GroupImage {
    @Override
    public void copyTo(FileSink sink) throws IOException {
      for (var file : new TreeMap<>(files).entrySet()) {
        byte[] bytes = file.getValue().getBytes(UTF_8);
        sink.accept(file.getKey(), bytes.length, new ByteArrayInputStream(bytes));
      }
    }

    @Override
    public void close() {}
  }

  private static BackupPart part(long group, int files, long bytes, Optional<List<Long>> shards) {
    return new BackupPart(
        group,
        -2,
        40,
        TIME,
        3,
        2,
        LeaseReads.OFF,
        shards.isEmpty(),
        files,
        bytes,
        shards,
        List.of(),
        BackupPart.Source.UNKNOWN,
        0,
        "");
  }

  private static Image database(long group, Map<String, String> files) {
    long bytes = files.values().stream().mapToLong(String::length).sum();
    return new Image(part(group, files.size(), bytes, Optional.empty()), files);
  }

  private static Image catalog(Long... shards) {
    return new Image(part(99, 1, 3, Optional.of(List.of(shards))), Map.of("snapshot", "cat"));
  }

  private static byte[] bytesOf(GroupImage image) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    image.writeTo(out);
    return out.toByteArray();
  }

  private static BackupInfo verify(byte[] bytes) throws IOException {
    return Backup.verify(new ByteArrayInputStream(bytes), progress -> {});
  }

  private static BackupException refusalOf(byte[] bytes) {
    return catchThrowableOfType(BackupException.class, () -> verify(bytes));
  }

  private static byte[] small() throws IOException {
    return bytesOf(database(1, Map.of("a", "rows", "b", "")));
  }

  private Path write(String name, GroupImage... images) throws IOException {
    try (BackupWriter writer = BackupWriter.to(root.resolve(name))) {
      for (GroupImage image : images) {
        writer.add(image);
      }
      writer.finish();
    }
    return root.resolve(name);
  }

  @Test
  void partsFromOtherHostsAreJoinedAndCanBeExtractedAgain() throws IOException {
    Image shard = database(7, Map.of("a", "rows", LONG_NAME, "long", "é", "accent"));
    List<Double> fractions = new ArrayList<>();
    BackupInfo written;
    try (BackupWriter writer = BackupWriter.to(root.resolve("all"))) {
      writer.onProgress(progress -> fractions.add(progress.fraction()));
      writer.add(new ByteArrayInputStream(bytesOf(catalog(7L))));
      assertThat(writer.missingShards()).containsExactly(7L);
      assertThatThrownBy(writer::finish).hasMessageContaining("the first being 7");
      assertThatThrownBy(() -> writer.add(InputStream.nullInputStream()))
          .hasMessageContaining("truncated");
      writer.add(new ByteArrayInputStream(bytesOf(shard)));
      written = writer.finish();
    }
    assertThat(fractions).isSorted().startsWith(0.0).endsWith(1.0);
    assertThat(written.parts()).containsExactly(catalog(7L).part(), shard.part());

    Backup backup = Backup.open(root.resolve("all"));
    assertThat(backup.info()).isEqualTo(written);
    ByteArrayOutputStream one = new ByteArrayOutputStream();
    backup.extract(7, one);
    assertThat(one.toByteArray()).isEqualTo(bytesOf(shard));
    assertThat(refusalOf(bytesOf(catalog(7L))).reason()).isEqualTo(Reason.INCOMPLETE);
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  @Tag("slow")
  void tarUnpacksItAndTheChecksumsAreThoseOfSha256sum() throws Exception {
    write("backup.tar", catalog(7L), database(7, Map.of("a", "abc", LONG_NAME, "long")));
    ProcessBuilder tar = new ProcessBuilder("tar", "-xf", "backup.tar").directory(root.toFile());
    Process process = tar.redirectErrorStream(true).start();
    assertThat(process.getInputStream()).isEmpty();
    assertThat(process.waitFor()).isZero();
    assertThat(root.resolve("balsa-backup")).hasContent("version=1");
    assertThat(root.resolve("group-99/snapshot")).hasContent("cat");
    assertThat(root.resolve("group-7/data/" + LONG_NAME)).hasContent("long");
    assertThat(Files.readAllLines(root.resolve("SHA256SUMS")))
        .hasSize(6)
        .contains(
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad  group-7/data/a");
  }

  @Test
  @Tag("slow")
  void everyTruncationIsRefused() throws IOException {
    byte[] whole = small();
    for (int length = 0; length < whole.length; length++) {
      assertThat(refusalOf(Arrays.copyOf(whole, length)))
          .as("at %s bytes", length)
          .returns(Reason.TRUNCATED, BackupException::reason);
    }
  }

  @Test
  @Tag("slow")
  void everyChangedByteAndAnyAppendedDataIsRefused() throws IOException {
    byte[] bytes = small();
    for (int at = 0; at < bytes.length; at++) {
      bytes[at] ^= 1;
      assertThat(refusalOf(bytes)).as("at byte %s", at).isNotNull();
      bytes[at] ^= 1;
    }
    String text = new String(bytes, ISO_8859_1);
    assertThat(refusalOf(text.replace("rows", "cows").getBytes(ISO_8859_1)))
        .hasMessageContaining("group-1/data/a does not match its checksum");
    assertThat(refusalOf((text + text).getBytes(ISO_8859_1)).reason()).isEqualTo(Reason.CORRUPT);
  }

  @Test
  void aNewerFormatAndOtherFilesAreNamedAsSuch() throws IOException {
    String newer = new String(small(), ISO_8859_1).replaceFirst("version=1", "version=2");
    assertThat(refusalOf(newer.getBytes(ISO_8859_1)))
        .hasMessageContaining("format version 2")
        .returns(Reason.TOO_NEW, BackupException::reason);
    assertThat(refusalOf("SQLite format 3".getBytes(UTF_8)).reason())
        .isEqualTo(Reason.NOT_A_BACKUP);
    assertThatThrownBy(() -> Backup.open(root)).hasMessageContaining("not a regular file");
  }

  @ParameterizedTest
  @ValueSource(strings = {"../x", "a/../../x", "/x", "..\\x", "C:x", ".. /x", "a//x", "a\nx"})
  void aNameThatLeavesTheTargetIsNeitherWrittenNorRead(String name) throws IOException {
    assertThatThrownBy(() -> bytesOf(database(1, Map.of(name, "rows"))))
        .hasMessageContaining("not allowed");

    byte[] bytes = small();
    ByteArrayOutputStream header = new ByteArrayOutputStream();
    Tar.writeHeader(header, "group-1/data/" + name, 4, TIME);
    int at = new String(bytes, ISO_8859_1).indexOf("group-1/data/a");
    System.arraycopy(header.toByteArray(), 0, bytes, at, Tar.BLOCK);
    assertThat(refusalOf(bytes).reason()).isEqualTo(Reason.UNSAFE_NAME);
  }

  @Test
  void anUnfinishedBackupNeverHasTheNameAndKeepsTheEarlierOne() throws IOException {
    Path file = write("backup.tar", database(1, Map.of("a", "old")));
    byte[] earlier = Files.readAllBytes(file);
    try (BackupWriter killed = BackupWriter.to(file)) {
      killed.add(database(1, Map.of("a", "x".repeat(200_000))));
      assertThat(file).hasBinaryContent(earlier);
      assertThatThrownBy(() -> Backup.open(root.resolve("backup.tar.partial")))
          .hasMessageContaining("truncated");

      Backup opened = Backup.open(file);
      write("backup.tar", database(1, Map.of("a", "new")));
      assertThatThrownBy(() -> opened.read(part -> FileSink.NONE))
          .hasMessageContaining("has changed since it was verified");
    }
    assertThat(root.toFile().list()).containsExactly("backup.tar");
  }

  @Test
  void corruptionAfterTheFirstPassIsNeitherRestoredNorExtracted() throws IOException {
    Path file = write("backup.tar", database(1, Map.of("a", "rows")));
    Backup opened = Backup.open(file);
    Files.writeString(file, Files.readString(file, ISO_8859_1).replace("rows", "cows"), ISO_8859_1);

    assertThatThrownBy(() -> opened.read(part -> FileSink.NONE))
        .hasMessageContaining("group-1/data/a has changed since it was verified");
    ByteArrayOutputStream extracted = new ByteArrayOutputStream();
    assertThatThrownBy(() -> opened.extract(1, extracted)).isInstanceOf(BackupException.class);
    assertThat(refusalOf(extracted.toByteArray())).isNotNull();
  }

  @Test
  void aPieceOfAnotherBackupsFileGetsItsOwnChecksum() throws IOException {
    Backup source = Backup.open(write("source.tar", database(1, Map.of("a", "rows"))));
    GroupImage shortened =
        new GroupImage() {
          @Override
          public BackupPart part() {
            return BackupFormatTest.part(1, 1, 3, Optional.empty());
          }

          @Override
          public void copyTo(FileSink sink) throws IOException {
            source.read(part -> (name, size, data) -> sink.accept(name, size - 1, data));
          }

          @Override
          public void close() {}
        };
    assertThat(verify(bytesOf(shortened)).bytes()).isEqualTo(3);
  }

  @Test
  void aCorruptPartDoesNotGetValidChecksums() throws IOException {
    byte[] corrupt = new String(small(), ISO_8859_1).replace("rows", "cows").getBytes(ISO_8859_1);
    try (BackupWriter writer = BackupWriter.to(OutputStream.nullOutputStream())) {
      assertThatThrownBy(() -> writer.add(new ByteArrayInputStream(corrupt)))
          .hasMessageContaining("does not match its checksum");
      assertThatThrownBy(writer::finish).hasMessageContaining("begin a new one");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1L << 31, (1L << 33) - 1, 1L << 33, 1L << 45})
  void aHeaderHoldsAnySize(long size) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Tar.writeHeader(out, LONG_NAME, size, TIME);
    assertThat(Tar.readHeader(new ByteArrayInputStream(out.toByteArray())))
        .isEqualTo(new Tar.Header(LONG_NAME, size));
  }

  @ParameterizedTest
  @ValueSource(strings = {"b.tar.gz", "b.TGZ"})
  @Tag("slow")
  void compressedBackupIsReadByContentAndItsFaultsAreNamed(String name) throws IOException {
    byte[] packed = Files.readAllBytes(write(name, database(1, Map.of("a", "rows", "b", ""))));
    assertThat(new GZIPInputStream(new ByteArrayInputStream(packed)).readAllBytes())
        .isEqualTo(small());
    assertThat(Backup.open(Files.write(root.resolve("renamed"), packed)).info())
        .isEqualTo(verify(small()));
    for (int length = 0; length < packed.length; length++) {
      assertThat(refusalOf(Arrays.copyOf(packed, length)).reason()).isEqualTo(Reason.TRUNCATED);
    }
    // The last bytes of the compressed data can have unused bits.
    for (int at = 10; at < packed.length; at += at == packed.length - 11 ? 3 : 1) {
      byte[] changed = packed.clone();
      changed[at] ^= (byte) 0xff;
      assertThat(refusalOf(changed).reason()).isIn(Reason.CORRUPT, Reason.TRUNCATED);
    }
    packed[packed.length - 6] ^= 1;
    assertThat(refusalOf(packed).reason()).isEqualTo(Reason.CORRUPT);
  }

  @ParameterizedTest
  @CsvSource({"restore-7, 7", "restore-2026-12-29, 29", "monday, 0", "restore-1000, 0", "'', 0"})
  void operatorIsToldWhichNumberATokenHas(String token, int number) throws IOException {
    BackupInfo old = Backup.verify(new ByteArrayInputStream(small()), progress -> {});
    assertThat(old.describeFencing(token)).contains("restore number " + number + ",");
  }

  @Test
  void pipeIsCopiedUntilTheBackupIsClosed() throws IOException {
    InputStream pipe =
        new FilterInputStream(new ByteArrayInputStream(small())) {
          @Override
          public int available() throws IOException {
            throw new IOException("Illegal seek");
          }
        };
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Backup backup = Backup.open(pipe, root, progress -> {});
    backup.extract(1, out);
    assertThat(out.toByteArray()).isEqualTo(small());
    backup.close();
    assertThatThrownBy(() -> backup.extract(1, out)).isInstanceOf(NoSuchFileException.class);
  }
}
