// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemorySnapshotStore;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class TransferFenceTest {
  private static final SnapshotMetadata SNAPSHOT =
      new SnapshotMetadata(new EntryId(1, 5), Membership.NONE);

  private final SnapshotStore store = new MemorySnapshotStore();
  private final TransferFence fence = new TransferFence();
  private final Transport.SnapshotReceiver receiver =
      fence.fence(
          new Transport.SnapshotReceiver() {
            @Override
            public SnapshotStore.Sink begin(long size, long digest) throws IOException {
              return store.create(1, SNAPSHOT);
            }

            @Override
            public void onComplete() {}

            @Override
            public void onFailure(Throwable cause) {}
          });

  @Test
  void aTransferOfAStoppedGroupNoLongerReachesTheStore() throws IOException {
    SnapshotStore.Sink sink = receiver.begin(2, 0);
    sink.write(1);
    fence.close();
    assertThatThrownBy(() -> sink.write(2)).hasMessage("the group has stopped");
    assertThatThrownBy(sink::commit).hasMessage("the group has stopped");
    assertThatThrownBy(() -> receiver.begin(2, 0)).hasMessage("the group has stopped");
    assertThat(store.open(1, SNAPSHOT.id())).isNull();
  }
}
