// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.support.FailurePicture.Span;
import dev.balsa.raft.checker.support.FailurePicture.Span.Kind;
import dev.balsa.raft.simulator.tool.Ledger;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ClusterSpansTest {
  private static final long SECOND = 1_000_000_000L;

  @Test
  void aCrashEndsTheLeadersSpanAndAnotherBegins() {
    List<Span> spans = spansOf("leader-crash 3000000000 1 1");

    Span down = ofKind(spans, Kind.DOWN).get(0);
    assertThat(down.fromNanos()).isEqualTo(3 * SECOND);
    assertThat(down.toNanos()).isBetween(3 * SECOND + 1, 6 * SECOND);
    assertThat(ofKind(spans, Kind.LEADER))
        .anyMatch(span -> span.row().equals(down.row()) && span.toNanos() == down.fromNanos())
        .anyMatch(span -> span.fromNanos() > down.fromNanos())
        .allMatch(span -> span.label().matches("m\\d leads term \\d+"));
  }

  @Test
  void aPartitionIsOneSpanThatNamesItsLinks() {
    assertThat(ofKind(spansOf("isolation 3000000000 1000000000 1"), Kind.PARTITION))
        .singleElement()
        .matches(span -> span.label().matches("cut: m\\d↔m\\d m\\d↔m\\d"))
        .extracting(Span::fromNanos, Span::toNanos)
        .containsExactly(3 * SECOND, 4 * SECOND);
    assertThat(ofKind(spansOf("muteness 3000000000 1000000000 1"), Kind.PARTITION))
        .singleElement()
        .matches(span -> span.label().matches("cut: (m\\d)→m\\d \\1→m\\d"));
  }

  @Test
  void aPauseLastsUntilTheMemberResumes() {
    assertThat(ofKind(spansOf("leader-pause 3000000000 1000000000 1"), Kind.PAUSED))
        .singleElement()
        .extracting(Span::fromNanos, Span::toNanos)
        .containsExactly(3 * SECOND, 4 * SECOND);
  }

  private static List<Span> ofKind(List<Span> spans, Kind kind) {
    return spans.stream().filter(span -> span.kind() == kind).toList();
  }

  private static List<Span> spansOf(String fault) {
    ClusterSpans cluster = new ClusterSpans();
    SeedResult result =
        Simulation.of(Ledger::new)
            .members(3)
            .clients(1)
            .duration(Duration.ofSeconds(6))
            .faults(Faults.exactly(fault))
            .run(
                1,
                Ledger::new,
                new WorkloadConversation<>(Ledger::put),
                world -> cluster.watch(world.trace(), world.network(), world.scheduler()::now));
    assertThat(result.violation()).isNull();
    // The final checks cut links of their own.
    return cluster.spans().stream().filter(span -> span.fromNanos() < 6 * SECOND).toList();
  }
}
