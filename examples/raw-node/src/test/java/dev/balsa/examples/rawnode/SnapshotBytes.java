// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A whole snapshot on its way over one of the tests' transports. */
record SnapshotBytes(ByteBuffer bytes, long digest) {
  /** Reads and closes the source. Returns null if that is null. */
  static SnapshotBytes read(SnapshotStore.Source source) throws IOException {
    if (source == null) {
      return null;
    }
    try (source) {
      byte[] bytes = new byte[(int) source.size()];
      int position = 0;
      while (position < bytes.length) {
        position += source.read(position, bytes, position, bytes.length - position);
      }
      return new SnapshotBytes(ByteBuffer.wrap(bytes), source.digest());
    }
  }

  void deliverTo(Transport.SnapshotReceiver receiver) throws IOException {
    byte[] all = new byte[bytes.remaining()];
    bytes.duplicate().get(all);
    try (SnapshotStore.Sink sink = receiver.begin(all.length, digest)) {
      int position = (int) sink.position();
      sink.write(all, position, all.length - position);
      sink.commit();
    }
    receiver.onComplete();
  }
}
