// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.peers;

import dev.balsa.examples.bench.library.LoadProtocol;
import dev.balsa.examples.bench.library.Proposer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.NullMarked;

/**
 * An Apache Ratis member with the default segmented log and gRPC transport. Commands go straight to
 * the leader's server, without a {@code RaftClient} and its network hop.
 *
 * <p><b>Durability.</b> {@code unsafe-flush} stays off, so the log is synced before it counts.
 *
 * <p><b>Settings.</b> Ratis's configuration reference recommends nothing beyond the defaults. Two
 * changes follow Apache Ozone's tuning of Ratis: followers do not finish one AppendEntries call
 * before they start the next ({@code append-entries.compose}), and no log entries record the commit
 * index. The election timeout is the other libraries' 1 s, since 150 ms causes elections on a busy
 * machine.
 *
 * <p><b>Batching.</b> On two cores Ratis sends nearly every command in a call of its own. The
 * system property {@code bench.ratis.waitMillis} sets the least time between calls (Ratis's default
 * is 1). 10 forces batches and gives several times the throughput, but delays a lone command.
 */
@NullMarked
final class RatisMember implements Proposer {
  private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));
  private static final int WAIT_MILLIS = Integer.getInteger("bench.ratis.waitMillis", 1);

  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();

  /** Reported with later requests, as a RaftClient does, so that the retry cache stays small. */
  private final Queue<Long> repliedCalls = new ConcurrentLinkedQueue<>();

  private final RaftServer server;
  private final DivisionInfo info;

  private RatisMember(MemberArguments arguments) throws IOException {
    List<RaftPeer> members = new ArrayList<>();
    for (InetSocketAddress address : arguments.addresses()) {
      members.add(
          RaftPeer.newBuilder()
              .setId("m" + members.size())
              .setAddress(address.getHostString() + ":" + address.getPort())
              .build());
    }
    server =
        RaftServer.newBuilder()
            .setServerId(members.get(arguments.index()).getId())
            .setGroup(RaftGroup.valueOf(GROUP, members))
            .setStateMachine(new Nothing())
            .setProperties(properties(arguments))
            .setOption(RaftStorage.StartupOption.FORMAT)
            .build();
    server.start();
    info = server.getDivision(GROUP).getInfo();
  }

  private static RaftProperties properties(MemberArguments arguments) {
    RaftProperties properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(arguments.directory().toFile()));
    GrpcConfigKeys.Server.setHost(properties, arguments.address().getHostString());
    GrpcConfigKeys.Server.setPort(properties, arguments.address().getPort());
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(
        properties, TimeDuration.valueOf(WAIT_MILLIS, TimeUnit.MILLISECONDS));
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.valueOf(1, TimeUnit.SECONDS));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.valueOf(2, TimeUnit.SECONDS));
    return properties;
  }

  public static void main(String[] arguments) {
    LoadProtocol.serve(() -> new RatisMember(MemberArguments.parse(arguments)));
  }

  @Override
  public boolean isLeader() {
    return info.isLeaderReady();
  }

  @Override
  public CompletableFuture<?> propose(byte[] command) {
    long call = calls.incrementAndGet();
    Long replied = repliedCalls.poll();
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(server.getId())
            .setGroupId(GROUP)
            .setCallId(call)
            .setRepliedCallIds(replied == null ? List.of() : List.of(replied))
            .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(command)))
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      return server
          .submitClientRequestAsync(request)
          .thenApply(
              reply -> {
                repliedCalls.add(call);
                if (!reply.isSuccess()) {
                  throw new IllegalStateException(reply.toString());
                }
                return reply;
              });
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static final class Nothing extends BaseStateMachine {
    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      LogEntryProto entry = transaction.getLogEntry();
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      return CompletableFuture.completedFuture(Message.EMPTY);
    }
  }
}
