// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real nodes as processes, in each workload beside that of {@link MaelstromTest}. */
@Tag("e2e")
@Tag("extended")
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
class ServedWorkloadsTest {
  @TempDir private Path store;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "echo",
        "unique-ids",
        "broadcast",
        "g-set",
        "g-counter",
        "pn-counter",
        "kafka",
        "txn-list-append",
        "txn-rw-register"
      })
  void allWorkloadsAreServed(String workload) throws Exception {
    int code =
        Runs.run(
            store,
            Runs.node(),
            workload,
            "--rate",
            "40",
            "--time-limit",
            "8",
            "--recovery-time",
            "0.5");
    assertThat(code).as(Runs.results(store, workload).toPrettyString()).isZero();
  }
}
