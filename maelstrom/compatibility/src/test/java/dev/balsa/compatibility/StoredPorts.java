// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import dev.balsa.raft.waiting.Waits;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The ports in a release's stored data. They are fixed, because a member's address is part of its
 * log and its cluster id, and they lie below the range of {@code FreePorts}.
 *
 * <p>A UDP socket on the first port makes other runs on this machine wait.
 */
final class StoredPorts implements AutoCloseable {
  private static final int FIRST = 11_400;
  private static final int PER_RELEASE = 4;

  private final int first;
  private final DatagramSocket lock;

  StoredPorts(Build release) {
    first = FIRST + PER_RELEASE * Build.releases().indexOf(release);
    lock =
        Waits.awaitNonNull("the ports of " + addresses(PER_RELEASE) + " to be free", this::tryLock);
  }

  private DatagramSocket tryLock() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    DatagramSocket socket = new DatagramSocket(null);
    try {
      socket.bind(new InetSocketAddress(loopback, first));
      for (int i = 0; i < PER_RELEASE; i++) {
        new ServerSocket(first + i, 1, loopback).close();
      }
      return socket;
    } catch (BindException taken) {
      socket.close();
      return null;
    }
  }

  /** At most four. */
  List<String> addresses(int count) {
    return IntStream.range(first, first + count).mapToObj(port -> "127.0.0.1:" + port).toList();
  }

  @Override
  public void close() {
    lock.close();
  }
}
