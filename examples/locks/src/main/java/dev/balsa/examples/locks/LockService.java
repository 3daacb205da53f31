// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.server.BalsaServer;

class LockService {
  public static void main(String[] args) {
    BalsaServer.of(Locks.PROTOCOL, new Locks(), Locks::holder).run(args);
  }
}
