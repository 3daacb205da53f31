// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.bench.heap.LoginsV2.Command;
import dev.balsa.examples.bench.heap.LoginsV2.LogIn;
import dev.balsa.examples.bench.heap.LoginsV2.LogOutAll;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The upgrade of docs/3-build/versions.md. */
class LoginsV2Test {
  @SuppressWarnings("unchecked") // the two releases have different classes
  private static Supplier<TypedStateMachine<Command, Boolean, ?>> release(Supplier<?> code) {
    return (Supplier<TypedStateMachine<Command, Boolean, ?>>) code;
  }

  private static List<String> users(Object machine) {
    return ((LoginsV2) machine)
        .state().logins().values().stream().map(LoginsV2.Login::user).toList();
  }

  @Test
  void rollsBackUntilTheRaiseAndMigratesAtIt() {
    Command withDevice = new LogIn("c", "Amy", 3600, Optional.of("phone"));
    Command logOutAll = new LogOutAll(List.of("b"));
    try (var logins = TestMachine.startWithTwin(LoginsV2.COMMANDS, release(Logins::new))) {
      logins.apply(new LogIn("a", "Zoe", 3600, Optional.empty()));
      logins.restart(release(LoginsV2::new));
      logins.apply(new LogIn("b", "Max", 3600, Optional.empty()));
      for (Command early : List.of(withDevice, logOutAll)) {
        assertThatThrownBy(() -> logins.apply(early)).hasMessageContaining("VERSION_TOO_LOW");
      }
      logins.snapshot();
      logins.restart(release(Logins::new));
      logins.restart(release(LoginsV2::new));
      assertThat(logins.read(LoginsV2Test::users)).containsExactly("Zoe", "Max");

      logins.raiseVersion(2);
      logins.apply(withDevice);
      logins.apply(logOutAll);
      assertThat(logins.read(LoginsV2Test::users)).containsExactly("zoe", "amy");
    }
  }
}
