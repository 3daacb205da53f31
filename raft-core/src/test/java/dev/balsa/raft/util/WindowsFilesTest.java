// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Accounts and read-only files. {@code .ci/windows} runs these tests on Windows. */
class WindowsFilesTest {
  @TempDir private Path root;

  private record Account(String name, String sid) implements UserPrincipal {
    @Override
    public String getName() {
      return name;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Account account && sid.equals(account.sid);
    }

    @Override
    public int hashCode() {
      return sid.hashCode();
    }
  }

  @Test
  void administratorsAreRecognizedInAnyLanguage() {
    assertThat(WindowsFiles.isTrusted(new Account("VORDEFINIERT\\Administratoren", "S-1-5-32-544")))
        .isTrue();
    assertThat(WindowsFiles.isTrusted(new Account("VORDEFINIERT\\Benutzer", "S-1-5-32-545")))
        .isFalse();
  }

  @Test
  @EnabledOnOs(OS.WINDOWS)
  void jdkHashesAnAccountByItsSid() throws IOException {
    var accounts = root.getFileSystem().getUserPrincipalLookupService();
    assertThat(accounts.lookupPrincipalByName("SYSTEM")).hasSameHashCodeAs("S-1-5-18");
  }

  @Test
  @EnabledOnOs(OS.WINDOWS)
  void readOnlyFileIsSyncedThroughAHandleThatMayWrite() throws Exception {
    Path file = Files.writeString(root.resolve("file"), "text");
    Files.setAttribute(file, "dos:readonly", true);
    DataFiles.sync(file);
    Object noWriters =
        Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("NOSHARE_WRITE").get(null);
    FileChannel reader = FileChannel.open(file, (OpenOption) noWriters);
    try (reader) {
      assertThatIOException().isThrownBy(() -> DataFiles.sync(file));
    }
    assertThat(Files.getAttribute(file, "dos:readonly")).isEqualTo(true);
    DataFiles.delete(file);
  }
}
