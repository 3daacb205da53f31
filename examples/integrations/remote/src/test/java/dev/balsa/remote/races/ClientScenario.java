// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.races.IdMachine.Add;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * A remote client is closed during calls to a port that never answers. Such a client closes within
 * milliseconds, so one pause of a caller can span the whole close.
 */
final class ClientScenario {
  private ClientScenario() {}

  static void play(Run run) throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getAllByName("127.0.0.1")[0])) {
      RemoteClient<Add, Long, Long, Long> client =
          RemoteClient.builder("127.0.0.1:" + silent.getLocalPort()).build(RemoteScenario.PROTOCOL);
      Callers callers =
          new Callers(
              run,
              random -> {
                call(run.calls, client, random);
                // No call is served, so a caller must not wait for it.
                return CompletableFuture.completedFuture(null);
              });

      callers.awaitRandomCall();
      client.close();
      callers.joinAfterClose();

      run.calls.checkAll(List.of());
    }
  }

  private static void call(
      CallLog calls, RemoteClient<Add, Long, Long, Long> client, Random random) {
    switch (random.nextInt(5)) {
      case 0 -> calls.command("execute", client::execute);
      case 1 -> calls.add("query", client.query(0L));
      case 2 -> calls.add("openOrderedSession", client.openOrderedSession());
      case 3 -> calls.add("next", client.watch(0L).next());
      default -> calls.add("follow", client.watch(0L).follow(Runnable::run, any -> {}, e -> {}));
    }
  }
}
