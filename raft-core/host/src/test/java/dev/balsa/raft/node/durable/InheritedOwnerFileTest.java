// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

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
  private static final String SOURCE = "cluster 4d0123456789 group 1";
  private static final String OTHER = "cluster 4d0123456789 group 9";
  private static final String OLDER = "cluster 123456789a group 5";

  @TempDir Path root;
  private MachineDirectory files;
  private InheritedOwner inherited;
  private boolean isCopy;

  @BeforeEach
  void createDirectory() throws IOException {
    files = new MachineDirectory(root, GROUP);
    FileTrees.create(files.data());
    inherited = files.inheritedOwner();
  }

  private void install(String content) throws IOException {
    inherited.beforeInstall();
    finishInstall(content);
  }

  private void finishInstall(String content) throws IOException {
    Path checkpoint = root.resolve("checkpoint");
    Files.writeString(Files.createDirectories(checkpoint.resolve("sub")).resolve("db"), content);
    inherited.afterInstall(checkpoint, isCopy, "cluster abc group 12 member 1");
  }

  private boolean accepts(String owner) throws IOException {
    return inherited.accepts(owner, GROUP);
  }

  @Test
  void anOwnerIsFoundAcrossChunksAndBeforeDigits() throws IOException {
    for (int cut = 0; cut <= SOURCE.length(); cut += 6) {
      install(
          OLDER + "x".repeat(InheritedOwner.CHUNK_BYTES - OLDER.length() - cut) + SOURCE + "77");
      assertThat(accepts(OTHER)).isFalse();
      assertThat(accepts(SOURCE)).isTrue();
      assertThat(accepts(OLDER)).as("a second owner").isFalse();
      assertThat(accepts(SOURCE)).isTrue();
    }
  }

  @Test
  void aPrefixOfThisGroupsIdIsAnotherGroup() throws IOException {
    install("cluster 4d0123456789 group 12");
    assertThat(accepts(SOURCE)).isFalse();
    assertThat(accepts("cluster 4d0123456789 group 12")).isTrue();
  }

  @Test
  void aCopyAcceptsItsSourceWhateverByteFollowsIt() throws IOException {
    isCopy = true;
    install(SOURCE + "2");
    assertThat(accepts(OTHER)).isFalse();
    assertThat(accepts(SOURCE)).isTrue();
  }

  @Test
  void applicationDataDoesNotDisplaceAnOwnerThatIsNotLegible() throws IOException {
    install("compressed, but for a job of cluster 7 group 3");
    assertThat(accepts(SOURCE)).isTrue();
  }

  @Test
  void theOwnerThatTheMachineChecksWhileItInstallsIsTheOnlyOne() throws IOException {
    inherited.beforeInstall();
    assertThat(accepts(SOURCE)).isTrue();
    finishInstall(OTHER);
    assertThat(accepts(OTHER)).isFalse();
  }

  @Test
  void soIsTheOwnerFromBeforeAnOfflineRecovery() throws IOException {
    LogIdentity log = new LogIdentity(0xabc, new MemberId(1, 100), 1);
    MachineBinding binding = new MachineBinding(log, GROUP, files, false);
    binding.bind(0);
    binding.checkDirectory(Set.of(0x4d0123456789L));
    inherited.beforeInstall();
    binding.checkOwner("cluster 4d0123456789 group 12");
    finishInstall("compressed");
    assertThat(accepts(OTHER)).isFalse();
  }

  @Test
  void withoutALegibleOwnerTheFirstIsAccepted() throws IOException {
    install("compressed");
    assertThat(accepts(SOURCE)).isTrue();
    assertThat(accepts(OTHER)).isFalse();
  }

  @Test
  void theFileOfAnEarlierReleaseStillWorksInBothDirections() throws IOException {
    Files.writeString(inherited.file(), "any\n");
    assertThat(accepts(SOURCE)).isTrue();
    assertThat(inherited.file()).hasContent(SOURCE);

    install(SOURCE);
    assertThat(Files.readString(inherited.file()).substring(0, 256).strip()).isEqualTo("any");
  }
}
