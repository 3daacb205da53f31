// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;

/** Reaches nobody; what a transport tells its host is told by the test. */
public class SilentTransport implements Transport {
  private final long maxEntryBytes;
  Listener listener;

  public SilentTransport(long maxEntryBytes) {
    this.maxEntryBytes = maxEntryBytes;
  }

  @Override
  public long maxEntryBytesPerMessage() {
    return maxEntryBytes;
  }

  @Override
  public void start(LogIdentity self, Listener listener) {
    this.listener = listener;
  }

  @Override
  public void addPeer(long id, String address) {}

  @Override
  public void removePeer(long id) {}

  @Override
  public void send(long group, Message message) {}

  @Override
  public boolean carriesMemberQueries() {
    return true;
  }

  @Override
  public void flush() {}

  @Override
  public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {
    receiver.onFailure(new IOException("nobody is there"));
  }

  @Override
  public void close() {}
}
