// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.message.AppendEntries;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The catalog's leader and the shards' leaders supply the evidence that a host replicates. */
class MuteHostTest {
  private final Hosts hosts = new Hosts().begin();

  private long catalogFollower() {
    return hosts.on(1).catalog().status().leader() % 3 + 1;
  }

  private Problem onlyProblem(ProblemKind kind, long host) {
    List<Problem> problems = hosts.problems();
    assertThat(problems).map(Problem::kind).as("%s", problems).containsExactly(kind);
    assertThat(problems.get(0).hosts()).containsExactly(host);
    return problems.get(0);
  }

  @Test
  void voterOfTheCatalogThatGetsNoEntriesDoesNotCount() {
    long stuck = catalogFollower();
    long other = stuck % 3 + 1;
    hosts.network.intercept(
        (message, delivery) -> {
          if (message.to() != stuck
              || !(message instanceof AppendEntries append)
              || append.entries().isEmpty()) {
            delivery.run();
          }
        });
    hosts.await(hosts.on(other).create(8, Set.of(other)));
    hosts.await(hosts.on(other).delete(8));
    hosts.run(30_000);
    assertThat(onlyProblem(ProblemKind.NOT_REPLICATING, stuck).groups())
        .containsExactly(Shards.CATALOG_GROUP);
    assertThat(Diagnosis.toleratedFailures(hosts.reports())).isZero();

    hosts.network.intercept((message, delivery) -> delivery.run());
    hosts.run(3_000);
    assertThat(hosts.problems()).isEmpty();
    assertThat(Diagnosis.toleratedFailures(hosts.reports())).isOne();
  }

  @Test
  void hostWithoutAVoteThatCannotDialOutIsReported() {
    hosts.network.intercept(
        (message, delivery) -> {
          if (message.from() != 4) {
            delivery.run();
          }
        });
    hosts.run(30_000);
    onlyProblem(ProblemKind.HOST_UNREACHABLE, 4);
    assertThat(Diagnosis.toleratedFailures(hosts.reports())).isOne();
  }
}
