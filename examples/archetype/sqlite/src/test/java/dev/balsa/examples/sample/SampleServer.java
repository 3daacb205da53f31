// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import dev.balsa.server.BalsaServer;
import java.util.Map;

/** Runs one member. Pass {@code --dev} for a cluster of one, or {@code --help} for all settings. */
public final class SampleServer {
  private SampleServer() {}

  public static void main(String[] args) {
    BalsaServer.of(SampleApi.PROTOCOL, new SampleMachine(), SampleMachine.QUERIES)
        // Commands wait while a query runs, so a query that lacks its LIMIT or index must fail.
        // These are not in a properties file, which an older release must be able to read.
        .defaults(Map.of("node.max-query-time", "1s", "node.max-query-rows", 100_000))
        .run(args);
  }
}
