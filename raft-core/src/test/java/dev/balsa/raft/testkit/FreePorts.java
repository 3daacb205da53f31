// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.testkit;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Loopback ports for members that start later, or stop and start again.
 *
 * <p>The ports are below the kernel's ephemeral range, where any outgoing connection could take one
 * while its member is down. Holding the UDP port of the same number keeps other test JVMs from
 * choosing it.
 */
public final class FreePorts {
  private static final List<DatagramSocket> HELD = new ArrayList<>();

  private FreePorts() {}

  /** A free port, reserved until this JVM exits. */
  public static synchronized int port() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    for (int attempt = 1; ; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(12_000, 32_000);
      try {
        HELD.add(new DatagramSocket(port, loopback));
        new ServerSocket(port, 1, loopback).close();
        return port;
      } catch (IOException taken) {
        if (attempt == 1_000) {
          throw taken;
        }
      }
    }
  }

  /** {@code 127.0.0.1:port}, with a free {@link #port()}. */
  public static String address() throws IOException {
    return "127.0.0.1:" + port();
  }
}
