// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.NullMarked;

/**
 * A loopback port that stays free while its member is down. It is below the ephemeral range, where
 * any connection could take it. Holding the UDP port of the same number keeps other test JVMs off.
 */
@NullMarked
record ReservedPort(DatagramSocket lock) implements AutoCloseable {
  private static final String HOST = "127.0.0.1";

  static ReservedPort take() throws IOException {
    InetAddress loopback = InetAddress.getAllByName(HOST)[0];
    for (int attempt = 1; ; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(12_000, 32_000);
      DatagramSocket lock = null;
      try {
        lock = new DatagramSocket(port, loopback);
        new ServerSocket(port, 1, loopback).close();
        return new ReservedPort(lock);
      } catch (IOException taken) {
        if (lock != null) {
          lock.close();
        }
        if (attempt == 1_000) {
          throw new IOException("found no free port from 12000 to 31999 on " + HOST, taken);
        }
      }
    }
  }

  String address() {
    return HOST + ":" + lock.getLocalPort();
  }

  @Override
  public void close() {
    lock.close();
  }
}
