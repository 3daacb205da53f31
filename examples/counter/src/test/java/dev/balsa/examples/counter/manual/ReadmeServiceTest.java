// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThatCode;

import dev.balsa.examples.counter.manual.SimulatedPagesTest.Account;
import dev.balsa.examples.counter.manual.SimulatedPagesTest.Command;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.remote.Protocol;
import dev.balsa.server.BalsaServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The README's server and simulation, around the account of {@link SimulatedPagesTest}. */
@Tag("slow")
@Tag("always")
class ReadmeServiceTest {
  record Balance() {}

  static final Protocol<Command, Long, Balance, Long> PROTOCOL =
      new Protocol<>(Codec.of(Command.class), Codec.LONG, Codec.of(Balance.class), Codec.LONG);

  public static void main(String[] args) {
    BalsaServer.of(PROTOCOL, new Account(), (account, query) -> account.balance).run(args);
  }

  @Test
  void theAccountPassesItsSimulation() {
    assertThatCode(
            () -> {
              Simulation.of(Account::new, PROTOCOL.commands()).check();
            })
        .doesNotThrowAnyException();
  }
}
