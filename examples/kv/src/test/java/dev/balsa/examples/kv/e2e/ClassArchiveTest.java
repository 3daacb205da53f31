// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which class-data archive the scripts of an unpacked distribution give to the JVM. */
@Tag("e2e")
class ClassArchiveTest {
  @TempDir private Path temporary;
  private Path home;
  private Path cache;

  @BeforeEach
  void unpack() throws IOException {
    home = temporary.toRealPath().resolve("some where");
    Files.createDirectories(home.resolve("bin"));
    Files.createDirectories(home.resolve("lib"));
    Files.copy(Project.root().resolve("examples/kv/bin/lib.sh"), home.resolve("bin/lib.sh"));
    Files.createFile(home.resolve("VERSION"));
    Files.createFile(home.resolve("lib/kv.jar"));
    cache = temporary.toRealPath().resolve("cache/balsa");
  }

  private String bash(String cacheDirectory, String commands) {
    String script = "set -euo pipefail; . \"$0\"; balsa_require_java; " + commands;
    String library = home.resolve("bin/lib.sh").toString();
    return Shell.run("env", "BALSA_CACHE_DIR=" + cacheDirectory, "bash", "-c", script, library)
        .succeeds()
        .text();
  }

  private String chosen(Object cacheDirectory) {
    return bash(cacheDirectory.toString(), "balsa_find_archive use; echo \"$BALSA_ARCHIVE\"");
  }

  /** Puts a file where a member would make its archive. */
  private Path cached() throws IOException {
    String commands = "umask 077; mkdir -p \"$BALSA_CACHE_DIR\"; balsa_cache_name";
    Path archive = cache.resolve(bash(cache.toString(), commands));
    Files.createFile(archive);
    writeChecksum(archive);
    setMode(archive, "r--------");
    return archive;
  }

  private void writeChecksum(Path archive) {
    bash("", "cksum <'%1$s' >'%1$s.sum'".formatted(archive));
  }

  private static void setMode(Path path, String mode) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }

  @Test
  void usesTheCacheUnlessItIsDisabledOrAnArchiveIsInstalled() throws IOException {
    assertThat(chosen(cache)).isEmpty();
    Path archive = cached();
    assertThat(chosen(cache)).isEqualTo(archive.toString());
    assertThat(chosen(Files.createSymbolicLink(temporary.resolve("link"), cache)))
        .isEqualTo(archive.toString());
    assertThat(chosen("")).isEmpty();
    Path installed = Files.createFile(home.resolve("lib/classes.jsa"));
    assertThat(chosen(cache)).isEqualTo(installed.toString());
  }

  @Test
  void ignoresAnArchiveThatOthersCanReplace() throws IOException {
    Path archive = cached();
    for (Path path : new Path[] {archive, cache, cache.getParent()}) {
      for (String mode : new String[] {"rwx-w----", "rwx----w-"}) {
        setMode(path, mode);
        assertThat(chosen(cache)).as("%s with mode %s", path, mode).isEmpty();
      }
      setMode(path, "rwxr-xr-x");
      assertThat(chosen(cache)).isEqualTo(archive.toString());
    }
    Files.createSymbolicLink(archive, Files.move(archive, temporary.resolve("elsewhere")));
    assertThat(chosen(cache)).isEmpty();
  }

  @Test
  void ignoresAnArchiveOfOtherJars() throws IOException {
    Path archive = cached();
    // As after unpacking another build, whose jars keep their old modification times.
    Files.setLastModifiedTime(archive, FileTime.from(Instant.now().minusSeconds(60)));
    Files.setLastModifiedTime(home.resolve("lib/kv.jar"), FileTime.fromMillis(0));
    Files.setLastModifiedTime(home.resolve("lib"), FileTime.fromMillis(0));
    assertThat(chosen(cache)).isEmpty();
  }

  @Test
  void ignoresACorruptArchive() throws IOException {
    Path installed = Files.writeString(home.resolve("lib/classes.jsa"), "good");
    writeChecksum(installed);
    assertThat(chosen(cache)).isEqualTo(installed.toString());
    Files.writeString(installed, "g00d");
    Path archive = cached();
    assertThat(chosen(cache)).isEqualTo(archive.toString());
    setMode(archive, "rw-------");
    Files.writeString(archive, "bad");
    assertThat(chosen(cache)).isEmpty();
  }

  @Test
  void rebuildsFromTheMembersOwnClassListWithoutRunningAProgram() throws IOException {
    Path java =
        Files.writeString(
            home.resolve("bin/java"),
            """
        #!/bin/sh
        case $* in
          *-version) echo size_t MaxHeapSize = 4000000000; exit ;;
          *-Xshare:dump*) ;;
          *) touch "$0.ran"; exit 1 ;;
        esac
        for word; do case $word in -XX:SharedClassListFile=*) list=${word#*=} ;; esac; done
        cp "$list" "${word#*=}"
        """);
    setMode(java, "rwx------");
    Path archive = cached();
    String loaded = "dev/balsa/examples/kv/server/ClientPort";
    bash(
        "",
        """
        set +e; BALSA_JAVA='%s' file='%s'
        sleep() { command sleep 0.01; }
        (echo %s; printf dev/bal) >"$file.$$.list"
        balsa_cache_archive "$file" $$
        """
            .formatted(java, archive, loaded));
    assertThat(archive).hasContent(loaded);
    assertThat(chosen(cache)).isEqualTo(archive.toString());
    assertThat(home.resolve("bin/java.ran")).doesNotExist();
    assertThat(cache).isDirectoryNotContaining("glob:**.{list,lock,new}");
  }

  @Test
  @Tag("extended")
  void rehearsalCompletes() {
    Path target = Project.root().resolve("examples/kv/target");
    Path archive = temporary.resolve("classes.jsa");
    bash(
        "",
        "balsa_archive_classes '%1$s/main/*:%1$s/lib/*' '%2$s' strict".formatted(target, archive));
    assertThat(archive).isNotEmptyFile();
  }
}
