// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.maelstrom.disk.TroubledDisk;
import dev.balsa.raft.maelstrom.transport.MaelstromTransport;
import dev.balsa.raft.maelstrom.transport.PeerNames;
import dev.balsa.raft.maelstrom.wire.Lines;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * What a member starts from, whichever state machine it runs.
 *
 * @param directory where its data is, on {@code disk}
 * @param onBroken called by any thread if the member cannot go on
 */
@NullMarked
record MemberSetup(
    String self,
    PeerNames peers,
    Path directory,
    TroubledDisk disk,
    Lines lines,
    MaelstromTransport transport,
    LeaseReads leases,
    Consumer<Throwable> onBroken) {
  /** Small, because five nodes preallocate theirs at once, and a test must notice a full disk. */
  private static final int SEGMENT_BYTES = 1 << 20;

  /** Latencies of 100 ms are usual in Maelstrom's tests, so the election timeout is 1 s. */
  private static final NodeOptions OPTIONS =
      NodeOptions.builder()
          .tick(Duration.ofMillis(50))
          .heartbeatTicks(2)
          .electionTicks(20)
          .requestTimeout(Member.PATIENCE)
          .maxBytesPerAppend(64 << 10)
          .build();

  long id() {
    return peers.idOf(self);
  }

  WalConfig walIn(Path path) {
    return WalConfig.of(path).withFileSystem(disk).withSegmentBytes(SEGMENT_BYTES);
  }

  /** A database opens its files by name, so it cannot use unlinked ones. */
  Path databaseDirectory() throws IOException {
    return disk.isUnlinked()
        ? Files.createTempDirectory("maelstrom-database")
        : directory.resolve("machine");
  }

  /** A builder that still needs its storage and state machine. */
  <R> RaftNodeBuilder<R> builder() {
    return RaftNode.<R>builder()
        .self(id())
        .transport(transport)
        .bootstrap(peers.members())
        .foundWithoutOrder(true)
        .options(OPTIONS)
        .listener(new MemberEvents(onBroken));
  }
}
