// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.*;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.wal.*;
import dev.balsa.remote.*;
import java.nio.file.Path;

/** Arguments: DIRECTORY PORT ID. */
class LockServer {
  public static void main(String[] args) throws Exception {
    int port = Integer.parseInt(args[1]);
    long id = Long.parseLong(args[2]);
    Members members = Members.none();
    for (long n = 1; n <= 3; n++) {
      members = members.and(n, address(port + 10 + n), "").withClientAddress(n, address(port + n));
    }
    Locks locks = new Locks();
    try (var node =
            RaftNode.<Applied<Long>>builder()
                .self(id)
                .storage(Wal.in(WalConfig.of(Path.of(args[0], args[2])).withSegmentBytes(4 << 20)))
                .transport(NettyTransport.builder().bind(members.addresses().get(id)).build())
                .stateMachine(locks)
                .bootstrap(members, "locks")
                .preset()
                .start();
        var server =
            RemoteServer.of(Locks.PROTOCOL, node, locks, Locks::holder)
                .bind(address(port + id))
                .authorizer(Authorizer.ALLOW_ALL) // admits balsa-admin; loopback only
                .start()) {
      System.out.println("member " + id + " serves " + server.address());
      node.terminated().get();
    }
  }

  private static String address(long port) {
    return "127.0.0.1:" + port;
  }
}
