// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import dev.balsa.examples.sample.SampleApi.Command;
import dev.balsa.examples.sample.SampleApi.GetStock;
import dev.balsa.examples.sample.SampleApi.Query;
import dev.balsa.examples.sample.SampleApi.Reservation;
import dev.balsa.examples.sample.SampleApi.Reserve;
import dev.balsa.examples.sample.SampleApi.Restock;
import dev.balsa.examples.sample.SampleApi.Result;
import dev.balsa.examples.sample.SampleApi.Ship;
import dev.balsa.examples.sample.SampleApi.Stock;
import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.ExecutionException;

/**
 * Restocks, reserves and ships an item. An application keeps one {@link RemoteClient} for all its
 * threads. That client finds the leader and retries, and each command that succeeds has run once.
 */
public final class SampleClient {
  private static final String TLS_OPTION = "--tls=";

  private SampleClient() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    boolean hasTls = args.length > 0 && args[0].startsWith(TLS_OPTION);
    String[] addresses = Arrays.copyOfRange(args, hasTls ? 1 : 0, args.length);
    if (addresses.length == 0 || Arrays.stream(addresses).anyMatch(word -> word.startsWith("-"))) {
      System.err.println("usage: SampleClient [--tls=FOLDER] HOST:PORT...");
      System.err.println("FOLDER holds app.crt, app.key and members-ca.crt.");
      System.exit(2);
    }

    var builder = RemoteClient.builder(addresses);
    if (hasTls) {
      Path folder = Path.of(args[0].substring(TLS_OPTION.length()));
      builder.tls(
          folder.resolve("app.crt"), folder.resolve("app.key"), folder.resolve("members-ca.crt"));
    }
    try (var client = builder.build(SampleApi.PROTOCOL)) {
      shipApples(client);
    } catch (ExecutionException e) {
      System.err.println(describe(RaftException.from(e)));
      System.exit(1);
    }
  }

  private static void shipApples(RemoteClient<Command, Result, Query, Result> client)
      throws ExecutionException, InterruptedException {
    client.call(new Restock("apple", 10)).get();
    // If your caller has a request id, pass it first, as in call("zoe/order-7", command). The
    // command then runs once even if that caller repeats the request.
    Reservation reservation = client.call(new Reserve("apple", 3)).get();
    client.call(new Ship(reservation.reservationId())).get();
    Stock stock = client.ask(new GetStock("apple")).get();
    System.out.println("shipped 3 apples, and " + stock.available() + " are available");
  }

  private static String describe(RaftException failure) {
    if (failure.reasonName().equals("DECLINED")) {
      return "rejected with the code " + failure.code() + ": " + failure.getMessage();
    }
    // After an unknown outcome, read the state before you send a command without a key again.
    String effect = failure.mayHaveEffect() ? "may have had an effect" : "had no effect";
    return "the last call failed, and " + effect + ": " + failure.getMessage();
  }
}
