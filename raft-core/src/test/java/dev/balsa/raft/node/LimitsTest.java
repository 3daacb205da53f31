// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.context.HostSettings;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.trace.TraceEvent.EntryCacheLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Sizes that have to fit together, and memory that the groups of a host share. */
class LimitsTest {
  private static final int LIMIT = 10_000;

  private final LogEngine anyLog = TestCluster.disk(1, 100);
  private final Transport anyTransport = new SilentTransport(Long.MAX_VALUE);

  private static RaftHost build(
      LogEngine log, Transport transport, Consumer<NodeOptions.Builder> changes) {
    return RaftHost.manualBuilder(() -> 0)
        .storage(log)
        .transport(transport)
        .options(changes)
        .build();
  }

  private static void requireAtMost(
      int limit, String option, LogEngine log, Transport transport, SizeOption size) {
    assertThatCode(() -> build(log, transport, o -> size.set(o, limit))).doesNotThrowAnyException();
    for (int over : new int[] {limit + 1, Integer.MAX_VALUE}) {
      assertThatThrownBy(() -> build(log, transport, o -> size.set(o, over)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(option);
    }
  }

  private interface SizeOption {
    void set(NodeOptions.Builder options, int bytes);
  }

  private static void commands(NodeOptions.Builder options, int bytes) {
    options.maxCommandBytes(bytes).maxBytesPerAppend(1).inboxBytes(Integer.MAX_VALUE);
  }

  /** One that is over it, once committed, would end every member. */
  @Test
  void commandsFitIntoTheLog() {
    LogEngine log = new ForeignIdentity(anyLog, anyLog.identity(), LIMIT);
    requireAtMost(LIMIT, "maxCommandBytes", log, anyTransport, LimitsTest::commands);
  }

  /** One that is over it would never arrive, nor anything that follows it. */
  @Test
  void commandsAndAppendsFitIntoAMessage() {
    Transport transport = new SilentTransport(LIMIT);
    int command = LIMIT - Entry.OVERHEAD_BYTES;
    requireAtMost(command, "maxCommandBytes", anyLog, transport, LimitsTest::commands);
    requireAtMost(
        LIMIT,
        "maxBytesPerAppend",
        anyLog,
        transport,
        (options, bytes) -> options.maxCommandBytes(1).maxBytesPerAppend(bytes));
  }

  /** Another member may have a higher one, and forward what it allows. */
  @Test
  void theCoreKnowsTheLimitForCommands() {
    NodeOptions options = NodeOptions.builder().maxCommandBytes(LIMIT).build();
    assertThat(HostSettings.coreConfig(options, new MemberId(1, 1), 1, 1).maxCommandBytes())
        .isEqualTo(LIMIT);
  }

  /** Each for itself, a thousand groups at rest would fill the memory of every member. */
  @Test
  void allGroupsTogetherKeepSoManyBytesOfEntries() throws Exception {
    List<Long> limits = new ArrayList<>();
    RaftHost host =
        RaftHost.manualBuilder(() -> 0)
            .storage(anyLog)
            .transport(anyTransport)
            .options(o -> o.entryCacheBytes(400_000).loops(2))
            .trace(
                group ->
                    event -> {
                      if (event instanceof EntryCacheLimit limit) {
                        limits.add(limit.maxBytes());
                      }
                    })
            .build();
    for (long group = 1; group <= 4; group++) {
      host.group(group, new Tally(), Members.of("1=a"));
    }
    host.start();
    host.agents().forEach(Agent::doWork);
    assertThat(limits).containsExactly(100_000L, 100_000L, 100_000L, 100_000L);
  }

  @Test
  void aShareIsNeverTooSmallToApplyFromUnlessAllIs() {
    NodeOptions options = NodeOptions.builder().entryCacheBytes(100_000).build();
    assertThat(HostSettings.entryCacheShare(options, 1)).isEqualTo(100_000);
    assertThat(HostSettings.entryCacheShare(options, 1_000)).isEqualTo(16 << 10);
    assertThat(HostSettings.entryCacheShare(NodeOptions.builder().entryCacheBytes(100).build(), 9))
        .isEqualTo(100);
  }
}
