// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.machine.KvMachine;
import dev.balsa.examples.kv.machine.Result;
import dev.balsa.examples.kv.server.memory.MemoryBudget;
import dev.balsa.examples.kv.settings.Limits;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Starts a member's Raft node with the options that follow from its settings. */
@NullMarked
final class MemberNode {
  /** Independent of this member's flags: it must replicate what any other member has accepted. */
  static final int MAX_COMMAND_BYTES = Limits.REQUEST_CEILING_BYTES + (1 << 19);

  private MemberNode() {}

  static RaftNode<Result> start(
      MemberConfig config,
      MemoryBudget budget,
      MemberLoops loops,
      Wal wal,
      NettyTransport transport,
      KvMachine machine,
      NodeListener listener)
      throws StartException {
    try {
      int electionTicks =
          (int) Math.ceil((double) config.election().toMillis() / config.heartbeat().toMillis());
      long memberId = wal.identity().member().id();
      RaftNodeBuilder<Result> builder = RaftNode.builder();
      if (config.isJoining()
          || !config.cluster().describes(wal.identity().clusterId())
          || !config.cluster().ids().containsValue(memberId)) {
        // Matters only until its log says who the members are.
        builder.join(config.cluster().otherAddresses().toArray(String[]::new));
      } else {
        builder.bootstrap(config.cluster().members());
      }
      // The host counts from the last tick. What it gave up a moment too early would be tried once
      // more, for as long again.
      Duration requestTimeout = config.requestTimeout().plus(config.heartbeat());
      return builder
          .self(memberId)
          .group(KvMember.GROUP)
          .storage(wal)
          .transport(transport)
          .stateMachine(machine)
          .listener(listener)
          .requireAllFounders(true)
          // As etcd does with --initial-cluster-state=new, on which its users' scripts rely.
          .foundWithoutOrder(true)
          .loop(loops.raft())
          .options(
              options ->
                  options
                      .tick(config.heartbeat())
                      .heartbeatTicks(1)
                      .electionTicks(electionTicks)
                      .requestTimeout(requestTimeout)
                      .inboxCapacity(MemoryBudget.INBOX_REQUESTS)
                      .maxCommandBytes((int) Math.min(MAX_COMMAND_BYTES, budget.proposalBytes()))
                      .inboxBytes(budget.proposalBytes())
                      .maxUncommittedBytes(budget.proposalBytes())
                      .entryCacheBytes(budget.entryCacheBytes())
                      .trailingEntries(config.catchupEntries())
                      .applyOnLoop(true)
                      .repair(config.options().autoRepair())
                      .scrubBytesPerSecond(config.options().scrubBytesPerSecond())
                      .replaceAfter(config.options().replaceAfter())
                      .snapshotEvery(config.snapshotCount())
                      .snapshotEveryBytes(config.snapshotBytes())
                      .trailingBytes(config.trailingBytes()))
          .start();
    } catch (IOException | IllegalStateException | IllegalArgumentException e) {
      throw new StartException("cannot start member " + config.name() + ": " + e.getMessage(), e);
    }
  }
}
