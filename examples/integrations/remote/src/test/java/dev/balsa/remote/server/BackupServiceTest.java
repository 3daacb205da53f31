// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.remote.Authorizer;
import dev.balsa.remote.RemoteFixture;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCluster;
import dev.balsa.remote.proto.BackupChunk;
import dev.balsa.remote.proto.BackupsGrpc;
import dev.balsa.remote.proto.RestoreChunk;
import dev.balsa.remote.proto.Target;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class BackupServiceTest extends RemoteFixture {
  private static final int STATE_BYTES = 24 << 20;
  private static final int MEMORY_BYTES = 9 << 20;

  private RemoteServer server;
  private BackupsGrpc.BackupsBlockingV2Stub stub;

  private static final class Large extends TypedStateMachine<Long, Long, byte[]> {
    Large() {
      super(Codec.LONG, Codec.LONG, Codec.BYTES);
    }

    @Override
    protected Long apply(Long command, long index) {
      return command;
    }

    @Override
    protected byte[] state() {
      return new byte[STATE_BYTES];
    }

    @Override
    protected void restoreState(byte[] state) {}
  }

  private TestCluster.Host start() throws Exception {
    cluster.start(
        directory,
        1,
        true,
        it -> it.authorizer(Authorizer.ALLOW_ALL).maxMessageBytes(1024).memoryBytes(MEMORY_BYTES));
    server = cluster.host(1).server;
    stub = BackupsGrpc.newBlockingV2Stub(channel(server));
    return cluster.host(1);
  }

  private BlockingClientCall<?, BackupChunk> fetch(long group) {
    return stub.fetch(Target.newBuilder().setGroup(group).build());
  }

  private static ByteString rest(BlockingClientCall<?, BackupChunk> call) throws Exception {
    ByteString all = ByteString.EMPTY;
    for (BackupChunk chunk = call.read(); chunk != null; chunk = call.read()) {
      all = all.concat(chunk.getData());
    }
    return all;
  }

  @Test
  @Tag("slow")
  void aStateLargerThanTheBudgetWaitsForItsReaderAndCancellingFreesIt() throws Exception {
    TestCluster.Host host = start();
    long group = (1L << 62) + 1;
    var node = host.host.group(group, new Large());
    await(() -> node.readyTerm() != 0);

    var slow = fetch(group);
    ByteString first = slow.read().getData();
    var abandoned = fetch(group);
    abandoned.read();
    assertThatThrownBy(fetch(group)::read).hasMessageContaining("OVERLOADED");
    assertThat(metric(server, "memory_bytes")).isLessThan(4 << 20);

    abandoned.cancel("no longer wanted", null);
    await(() -> metric(server, "memory_bytes") < 2 << 20);
    assertThat(rest(fetch(group)).size()).isGreaterThan(STATE_BYTES);
    assertThat(Backup.verify(first.concat(rest(slow)).newInput(), any -> {}).bytes())
        .isGreaterThan(STATE_BYTES);
    await(() -> metric(server, "memory_bytes") == 0);
  }

  @Test
  void refusesAnUploadThatIsTooLongOrNoWholeBackup() throws Exception {
    var shards = start().shards;
    shards.create(7, Set.of(1L)).get();
    ByteString whole = rest(fetch(7));
    assertThatThrownBy(fetch(8)::read).hasMessageContaining("UNKNOWN_SHARD");

    assertUploadRefused(whole, Long.MAX_VALUE, "java.io.tmpdir");
    assertUploadRefused(whole, 100, "longer than its max_bytes=100");
    assertUploadRefused(whole.substring(0, 2000), whole.size(), "truncated");
    assertUploadRefused(ByteString.copyFromUtf8("hello"), 5, "not a Balsa backup");
    assertUploadRefused(whole, whole.size(), "is not lost");
    var empty = stub.restoreShard();
    empty.halfClose();
    assertThatThrownBy(empty::read).hasMessageContaining("has no message");
    await(() -> metric(server, "memory_bytes") == 0);
  }

  @Test
  void aCopysUploadMayTakeAThirdOfTheSpareDiskSpace() throws Exception {
    var shards = start().shards;
    shards.create(7, Set.of(1L)).get();
    ByteString whole = rest(fetch(7));
    long enough = (64L << 20) + 3L * whole.size();

    for (long usable : new long[] {0, enough - 1}) {
      assertThatThrownBy(() -> copy(whole, usable))
          .hasMessageContainingAll("TOO_LARGE", "a third of what", "free space there");
    }
    assertThat(shards.list().get()).hasSize(1);
    assertThat(copy(whole, enough)).isTrue();
  }

  private boolean copy(ByteString backup, long usableBytes) throws Exception {
    BackupService.maxUsableBytes = usableBytes;
    try {
      var call = stub.copyShard();
      call.write(
          RestoreChunk.newBuilder().setShard(8).setSource(7).addHosts(1).setData(backup).build());
      call.halfClose();
      return call.read().getCopied();
    } finally {
      BackupService.maxUsableBytes = Long.MAX_VALUE;
    }
  }

  private void assertUploadRefused(ByteString data, long maxBytes, String text) {
    assertThatThrownBy(
            () -> {
              var call = stub.restoreShard();
              call.write(
                  RestoreChunk.newBuilder()
                      .setShard(7)
                      .setMaxBytes(maxBytes)
                      .setData(data)
                      .build());
              call.halfClose();
              call.read();
            })
        .isInstanceOf(StatusException.class)
        .hasMessageContainingAll("FAILED_PRECONDITION", text);
  }
}
