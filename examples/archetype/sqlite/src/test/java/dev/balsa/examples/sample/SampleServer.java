// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import dev.balsa.server.BalsaServer;

/** Runs one member. Pass {@code --dev} for a cluster of one, or {@code --help} for all settings. */
public final class SampleServer {
  private SampleServer() {}

  public static void main(String[] args) {
    BalsaServer.of(SampleApi.PROTOCOL, new SampleMachine(), SampleMachine::answer).run(args);
  }
}
