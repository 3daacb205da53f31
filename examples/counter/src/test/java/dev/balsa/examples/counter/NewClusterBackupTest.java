// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class NewClusterBackupTest {
  @TempDir Path root;

  private RaftNode<Long> start(long id, Members members) throws IOException {
    return builder(id, members, "member-").start();
  }

  private RaftNodeBuilder<Long> builder(long id, Members members, String prefix) {
    return RaftNode.<Long>builder()
        .self(id)
        .storage(Wal.in(WalConfig.of(root.resolve(prefix + id)).withSegmentBytes(1 << 20)))
        .transport(NettyTransport.builder().bind(members.addresses().get(id)).build())
        .stateMachine(new Counter())
        .bootstrap(members, "restore-1")
        .options(options -> options.requestTimeout(Duration.ofSeconds(60)));
  }

  @Test
  @Tag("slow")
  void aDiskThatIsLostAfterARestoreIsRepairedAndTheServiceKeepsItsId() throws Exception {
    Path file = root.resolve("backup.tgz");
    try (var old = start(1, Members.of("1=" + FreePorts.address()))) {
      old.propose(Counter.add(5)).get();
      old.backup(BackupWriter.to(file));
    }
    Backup backup = Backup.open(file);
    Members members =
        Members.of(
            "1=" + FreePorts.address(), "2=" + FreePorts.address(), "3=" + FreePorts.address());
    try (var one = builder(1, members, "new-").preset().restore(backup).start();
        var two = builder(2, members, "new-").preset().restore(backup).start()) {
      try (var three = builder(3, members, "new-").preset().restore(backup).start()) {
        assertThat(three.propose(Counter.add(1)).get()).isEqualTo(6);
        awaitSettled(one, two, three);
      }
      try (var emptied = builder(3, members, "emptied-").preset().start()) {
        awaitVote(one, emptied);
        awaitVote(emptied, emptied);
        assertThat(emptied.propose(Counter.add(1)).get()).isEqualTo(7);
        assertThat(emptied.backup(BackupWriter.to(file)).source())
            .isEqualTo(backup.info().source());
      }
    }
  }

  private static void awaitVote(RaftNode<Long> observer, RaftNode<Long> member) {
    awaitValue(
        () -> observer.status().membership(),
        known -> known.binds(member.self()) && known.isVoter(member.self().id()));
  }
}
