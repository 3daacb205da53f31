// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.testkit;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/** Only 127.0.0.1 exists everywhere: macOS lacks 127.0.0.2, and many containers lack ::1. */
public final class Loopback {
  private Loopback() {}

  /** Skips the calling test unless this machine has all these addresses. CI fails on a skip. */
  public static void assumeAvailable(String... addresses) {
    for (String address : addresses) {
      try {
        new ServerSocket(0, 1, InetAddress.getAllByName(address)[0]).close();
      } catch (IOException e) {
        abort("this test needs the loopback address " + address + ": " + e);
      }
    }
  }
}
