// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.trial;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Ports of loopback for members that will be started, killed and started again on them.
 *
 * <p>A port looks free while its member is down, or not yet up. So that no other process that asks
 * here is given it then, the UDP port of the same number is held until this process ends: a lock
 * for the whole machine, which is not in the member's way and leaves nothing behind.
 *
 * <p>The ports lie below the range from which the kernel takes those of outgoing connections: one
 * of these could otherwise take the port; on loopback, even a connection attempt to that very port.
 */
public final class Ports {
  private static final int LOWEST = 12_000;
  private static final int HIGHEST = 31_999;

  /** A socket that nobody refers to is closed. */
  private static final List<DatagramSocket> HELD = new ArrayList<>();

  private Ports() {}

  /** A port on which nobody listens, and which nobody else is given. */
  public static int reserve() {
    return reserve(1);
  }

  /** The first of so many such ports in a row. */
  public static int reserve(int count) {
    return reserve(count, LOWEST, HIGHEST);
  }

  static synchronized int reserve(int count, int lowest, int highest) {
    int places = highest - lowest - count + 2;
    int start = ThreadLocalRandom.current().nextInt(places);
    IOException last = null;
    for (int i = 0; i < places; i++) {
      int first = lowest + (start + i) % places;
      try {
        HELD.addAll(lock(first, count));
        return first;
      } catch (IOException taken) {
        last = taken;
      }
    }
    throw new IllegalStateException(
        "of the ports from %d to %d there are not %d in a row that are free"
            .formatted(lowest, highest, count),
        last);
  }

  /** All or none. */
  private static List<DatagramSocket> lock(int first, int count) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    List<DatagramSocket> locks = new ArrayList<>();
    try {
      for (int port = first; port < first + count; port++) {
        locks.add(new DatagramSocket(port, loopback));
        // Only with the lock: to try another's port could be in the way of its member.
        new ServerSocket(port, 1, loopback).close();
      }
      return locks;
    } catch (IOException taken) {
      locks.forEach(DatagramSocket::close);
      throw taken;
    }
  }
}
