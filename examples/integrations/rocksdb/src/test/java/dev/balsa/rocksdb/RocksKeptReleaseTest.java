// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.contract.ManualCluster;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.release.Builds;
import dev.balsa.raft.service.release.Builds.Build;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RocksKeptReleaseTest {
  private static final String SOURCE =
      """
      import dev.balsa.raft.service.Codec;
      public class Digits extends dev.balsa.rocksdb.RocksMachine<String, String> {
        public Digits() { super(Codec.STRING, Codec.STRING); runPreviousRelease(); }
        protected String apply(String key, long index) throws Exception {
          byte[] before = get(key.getBytes());
          String digits = (before == null ? "" : new String(before)) + %s;
          put(key.getBytes(), digits.getBytes());
          return digits;
        }
      }
      """;

  @TempDir Path directory;
  private Builds builds;
  private ManualCluster<String> cluster;
  private int calls;

  @SuppressWarnings("unchecked") // see SOURCE
  private TypedMachine<String, String> machine(Build build) {
    return (TypedMachine<String, String>) Builds.create(builds.type(build, "Digits"));
  }

  /** Restarts a member, and appends the digit of the running release through it. */
  private String restartAndAppend(long id, Build build) throws IOException {
    TypedMachine<String, String> machine = machine(build);
    cluster.start(id, machine);
    var group = TypedGroup.of(cluster.node(id), machine);
    return cluster.await(group.proposeOnce("call " + ++calls, "key")).value();
  }

  @Test
  void theKeptJarRunsUntilTheRaiseAndItsCheckpointInstalls() throws IOException {
    try (Builds all = new Builds(directory)) {
      builds = all;
      Build first = all.compile(SOURCE.formatted(1));
      Build forgotten = all.compile(SOURCE.formatted(2));
      Build second = forgotten.plus(all.kept(1, first));
      try (var members = new ManualCluster<String>(directory, () -> machine(first))) {
        cluster = members;
        members.stop(2);
        assertThat(restartAndAppend(2, first)).isEqualTo("1");
        members.stop(3);

        // Member 3 then needs a checkpoint.
        members.stop(2);
        assertThat(restartAndAppend(2, second)).isEqualTo("11");
        members.runUntil(
            () ->
                members.node(1).status().progress().stream()
                    .anyMatch(peer -> peer.id() == 3 && !peer.active()));
        long compacted = members.await(members.node(1).takeSnapshot());
        members.runUntil(() -> members.node(1).status().firstIndex() > compacted);
        assertThatThrownBy(() -> members.start(3, machine(forgotten)))
            .hasMessageContaining("keep-release 1");
        members.reopenLog(3);
        assertThat(restartAndAppend(3, second)).isEqualTo("111");
        assertThat(members.node(3).metrics().snapshotsInstalled.value()).isOne();

        members.stop(1);
        assertThat(restartAndAppend(1, second)).isEqualTo("1111");
        members.await(members.node(1).raiseApplicationVersion(2));
        members.stop(3);
        assertThat(restartAndAppend(3, second)).isEqualTo("11112");
      }
    }
  }
}
