// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.remote.RemoteClient;
import java.nio.file.Path;
import java.util.UUID;

class TlsClient {
  public static void main(String[] args) throws Exception {
    var tls = Certificates.of(Path.of("app.crt"), Path.of("app.key"), Path.of("members-ca.crt"));
    var builder = RemoteClient.builder(args).tls(tls.keyManager(), tls.trustManager());
    try (var client = builder.build(Locks.PROTOCOL)) {
      var acquire = new Locks.Acquire(UUID.randomUUID().toString(), "printer", 3600);
      long token = client.execute(acquire).get().value();
      System.out.println("token " + token + ", holder " + client.query("printer").get());
    }
  }
}
