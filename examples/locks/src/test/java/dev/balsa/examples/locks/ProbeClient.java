// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.remote.RemoteClient;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Takes an address and locks. Asks for each lock, and prints whether it was free, and the token.
 */
class ProbeClient {
  public static void main(String[] args) throws Exception {
    var builder = RemoteClient.builder(args[0]);
    builder.tls(Path.of("app.crt"), Path.of("app.key"), Path.of("members-ca.crt"));
    try (var client = builder.build(Locks.PROTOCOL)) {
      for (int i = 1; i < args.length; i++) {
        var acquire = new Locks.Acquire(UUID.randomUUID().toString(), args[i], 3600);
        long token = client.execute(acquire).get().value();
        boolean wasFree = client.query(args[i]).get() == token;
        System.out.println(args[i] + (wasFree ? " was free" : " was held") + ", token " + token);
      }
    }
  }
}
