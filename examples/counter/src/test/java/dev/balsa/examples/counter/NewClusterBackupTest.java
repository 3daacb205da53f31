// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class NewClusterBackupTest {
  @TempDir Path root;

  private RaftNode<Long> start(long id, Members members) throws IOException {
    return RaftNode.<Long>builder()
        .self(id)
        .storage(Wal.in(WalConfig.of(root.resolve("member-" + id)).withSegmentBytes(1 << 20)))
        .transport(NettyTransport.builder().bind(members.addresses().get(id)).build())
        .stateMachine(new Counter())
        .bootstrap(members)
        .options(options -> options.requestTimeout(Duration.ofSeconds(60)))
        .start();
  }

  @Test
  void aBackupOfAGroupWhoseLevelIsPendingHasTheNewestLevel() throws Exception {
    Members members =
        Members.of(
            "1=" + FreePorts.address(), "2=" + FreePorts.address(), "3=" + FreePorts.address());
    try (var one = start(1, members);
        var two = start(2, members)) {
      assertThat(two.propose(Counter.add(5)).get()).isEqualTo(5);
      BackupInfo backup = one.backup(BackupWriter.to(root.resolve("backup.tar")));
      assertThat(one.status().membership().featureLevel()).isZero();
      assertThat(backup.parts().get(0).featureLevel()).isEqualTo(RaftHost.supportedFeatureLevel());
    }
  }
}
