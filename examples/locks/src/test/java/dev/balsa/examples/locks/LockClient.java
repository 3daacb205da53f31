// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.remote.RemoteClient;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

class LockClient {
  public static void main(String[] args) throws Exception {
    String owner = UUID.randomUUID().toString();
    try (var client = RemoteClient.builder(args).build(Locks.PROTOCOL);
        var watch = client.watch("printer")) {
      long token = client.execute(new Locks.Acquire(owner, "printer", 60)).get().value();
      watch.until(holder -> holder == token).get(30, TimeUnit.SECONDS);
      System.out.println("printing with token " + token);
      client.execute(new Locks.Release(owner)).get();
    }
  }
}
