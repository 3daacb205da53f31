// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.spi.LogIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InheritedOwnerFileTest {
  private static final long GROUP = 12;
  private static final String SOURCE = "cluster 4d0123456789 group 12";
  private static final String OTHER = "cluster 4d0123456789 group 9";

  @TempDir Path root;
  private MachineDirectory files;
  private MachineBinding binding;

  @BeforeEach
  void install() throws IOException {
    files = new MachineDirectory(root, GROUP);
    FileTrees.create(files.data());
    binding =
        new MachineBinding(new LogIdentity(0xabc, new MemberId(1, 100), 1), GROUP, files, false);
    binding.bind(0);
    MachineDirectory.write(files.inheritedOwner(), MachineBinding.ANY_OWNER);
  }

  private void assertAcceptsOnlyTheSource() {
    binding.checkOwner(SOURCE);
    assertThatThrownBy(() -> binding.checkOwner(OTHER)).hasMessageContaining(OTHER);
    binding.checkOwner(SOURCE);
  }

  @Test
  void theFirstOwnerAfterAnInstallationIsTheOnlyOne() {
    assertAcceptsOnlyTheSource();
  }

  @Test
  void soIsTheOwnerFromBeforeAnOfflineRecovery() throws IOException {
    binding.checkDirectory(Set.of(0x4d0123456789L));
    assertAcceptsOnlyTheSource();
  }

  /** The release 310e9850 lists the owners that are legible in the files, which may be stale. */
  @Test
  void candidatesInTheFileAreIgnored() throws IOException {
    Files.writeString(files.inheritedOwner(), "any" + " ".repeat(256) + "\n" + OTHER + "\n");
    assertAcceptsOnlyTheSource();
  }
}
