// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.auth.Caller;
import dev.balsa.examples.kv.conformance.OurMembers;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.proto.AccountChange;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.server.Ending;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.Supervisor;
import dev.balsa.examples.kv.server.request.Callers;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What members serve that restart without the rest of their cluster. */
@Timeout(300)
@Tag("slow")
class RestartedMemberTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("secret");
  private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();
  private static final String TIMED_OUT = "UNAVAILABLE: etcdserver: request timed out";

  @TempDir private Path directory;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private OurMembers members;

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    members.close();
  }

  private void found(int size) {
    members =
        OurMembers.of(
            directory,
            size,
            List.of("--heartbeat-interval=20", "--election-timeout=500", "--bcrypt-cost=4"));
    members.found();
    await(() -> catchThrowable(() -> keys(null).put(PUT)) == null);
  }

  private ManagedChannel toFirst() {
    channels.add(NettyChannelBuilder.forTarget(members.endpoint(1)).usePlaintext().build());
    return channels.get(channels.size() - 1);
  }

  private KVGrpc.KVBlockingStub keys(String token) {
    Metadata headers = new Metadata();
    if (token != null) {
      headers.put(Callers.TOKEN, token);
    }
    return KVGrpc.newBlockingStub(toFirst())
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  private long countLocally(String token) {
    return keys(token)
        .range(RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build())
        .getCount();
  }

  private void addAdministrator(String name) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(toFirst());
    auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("p").build());
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole("root").build());
  }

  private String logIn(String name) {
    return AuthGrpc.newBlockingStub(toFirst())
        .authenticate(AuthenticateRequest.newBuilder().setName(name).setPassword("p").build())
        .getToken();
  }

  /**
   * Stops all members, and leaves the first one's log as a crash does just after it has applied
   * this command: the entry is stored, and the commit index that covers it is not.
   */
  private void crashAfter(byte[] command) throws IOException {
    members.close();
    try (Wal wal =
        Wal.open(WalConfig.of(directory.resolve("member-1")).withSegmentBytes(1 << 20))) {
      RecoveredLog log = wal.recover(KvMember.GROUP);
      // A term that no other member has, so that this log wins the next election.
      HardState state = new HardState(log.hardState().term() + 2, 0, log.lastIndex());
      Entry entry =
          Entry.of(new EntryId(state.term(), log.lastIndex() + 1), EntryType.NORMAL, command);
      wal.write(
          List.of(
              new GroupWrite(
                  KvMember.GROUP, new Persist(null, List.of(entry), state, null, true))));
    }
  }

  @Test
  void aCrashAfterEnablingAuthenticationDoesNotAdmitAnonymousClients() throws IOException {
    found(2);
    addAdministrator("root");
    crashAfter(Command.of(AccountChange.newBuilder().setEnabled(true).build()));

    members.start(1, "new");
    assertThatThrownBy(() -> countLocally(null)).hasMessage(TIMED_OUT);

    members.start(2, "new");
    awaitAsserted(
        () -> assertThatThrownBy(() -> countLocally(null)).hasMessageContaining("name is empty"));
    assertThat(countLocally(logIn("root"))).isOne();
  }

  @Test
  void aCrashAfterDeletingAUserRefusesOnlyThatUser() throws IOException {
    found(2);
    addAdministrator("root");
    addAdministrator("alice");
    AuthGrpc.newBlockingStub(toFirst()).authEnable(AuthEnableRequest.getDefaultInstance());
    String root = logIn("root");
    String alice = logIn("alice");
    assertThat(countLocally(alice)).isOne();
    // Root's password was set by the first change of the accounts, at their revision 2.
    crashAfter(
        Command.by(
            new Caller("root", 2),
            Command.of(AccountChange.newBuilder().setDeleteUser("alice").build())));

    members.start(1, "new");
    assertThat(countLocally(root)).isOne();
    assertThatThrownBy(() -> countLocally(null)).hasMessageContaining("user name is empty");
    assertThatThrownBy(() -> countLocally(alice)).hasMessage(TIMED_OUT);

    members.start(2, "new");
    awaitAsserted(
        () ->
            assertThatThrownBy(() -> countLocally(alice))
                .hasMessageContaining("invalid auth token"));
  }

  @Test
  void aCrashAfterAWriteLeavesSerializableReadsWorking() throws IOException {
    found(2);
    crashAfter(Command.of(PUT));
    members.start(1, "new");
    assertThat(countLocally(null)).isOne();
  }

  @Test
  void aCommandThatThrowsEndsTheMember() throws IOException {
    found(1);
    crashAfter(new byte[] {Byte.MAX_VALUE});
    Ending ending = new Supervisor(members.config(1, "new"), () -> {}).run();
    assertThat(ending.status()).isEqualTo(Ending.FAILED);
    assertThat(String.join("\n", ending.lines())).contains("this version is too old");
  }

  @Test
  void twoEmptiedMembersDoNotFoundAnotherCluster() {
    found(3);
    members.close();
    for (int member = 1; member <= 2; member++) {
      LocalCluster.deleteTree(directory.resolve("member-" + member));
      // Accepted for the sake of older unit files, and without effect.
      members.start(member, "new", "--require-all-founders=false");
    }
    assertThatThrownBy(() -> keys(null).put(PUT)).hasMessage(TIMED_OUT);
  }
}
