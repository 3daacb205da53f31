// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import static dev.balsa.raft.model.GatedFeature.BOUND_SESSIONS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.remote.RemoteFixture;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCa;
import dev.balsa.remote.TestCluster;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.DataGrpc.DataBlockingStub;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Target;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One caller can neither fill the session table nor use another's session. */
@Tag("slow")
class CallersTest extends RemoteFixture {
  private static final Request OPEN =
      Request.newBuilder().setOpenSession(Empty.getDefaultInstance()).build();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void callerGetsHalfOfTheSessionsOnlyInStrictMode(boolean isStrict) throws Exception {
    cluster.options = options -> options.strict(isStrict);
    var host = single(server -> server);
    await(() -> GroupSettings.of(host.node).isStrict() == isStrict);
    TypedClient.of(Codec.LONG, host.node)
        .changeLimits(SessionLimits.DEFAULT.withMaxSessions(4))
        .get();
    var greedy = DataGrpc.newBlockingStub(channel(host.server));
    for (int i = 0; i < (isStrict ? 2 : 4); i++) {
      greedy.call(OPEN);
    }
    assertOnWire(
        () -> greedy.call(OPEN),
        "refused",
        isStrict ? "50 % of maxSessions=4" : "4 sessions are open");
    if (isStrict) {
      assertThat(client(host.address).propose(1L).get().result()).isEqualTo(1);
    }
  }

  @Test
  @Tag("slow")
  void boundSessionServesOnlyItsCallerAndKeysStayShared() throws Exception {
    var host = single(server -> server);
    assertThatThrownBy(host.builder().bindSessions()::start).hasMessageContaining("set tls");
    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificates("CN=host", ca);
    RemoteServer server = closing(host.builder().tls(tls.keyManager(), tls.trustManager()).start());
    DataBlockingStub alice = stub(server, ca, "CN=alice");
    DataBlockingStub bob = stub(server, ca, "CN=bob");
    long session = alice.call(OPEN).getSession();
    Request command = add(5).setSession(session).setSequence(1).build();
    alice.call(command);

    assertOnWire(() -> bob.call(command), "refused", "bound to another caller");
    bob.call(Request.newBuilder().setCloseSession(session).build());
    // A renewed certificate has another key, and the same subject.
    assertThat(stub(server, ca, "CN=alice").call(command).getDuplicate()).isTrue();

    alice.call(add(1).setKey("order").build());
    assertThat(bob.call(add(1).setKey("order").build()).getDuplicate()).isTrue();
    assertThat(host.machine.total).isEqualTo(6);
  }

  @Test
  void sessionsAreBoundByDefaultOnlyOnceNoOlderMemberCanServeThem() throws Exception {
    cluster.beforeStart = founders -> foundAtLevel(founders, BOUND_SESSIONS.level() - 1);
    var host = single(server -> server);
    TestCa ca = new TestCa(directory);
    DataBlockingStub alice = stub(closing(withTls(host, ca).start()), ca, "CN=alice");
    // It names no caller.
    RemoteServer sharing = closing(withTls(host, ca).shareSessions().start());
    DataBlockingStub failedOver = stub(sharing, ca, "CN=alice");
    Request early = commandInNewSession(alice);
    assertThat(failedOver.call(early).getDuplicate()).isTrue();

    DataBlockingStub binding =
        stub(closing(withTls(host, ca).bindSessions().start()), ca, "CN=alice");
    assertThat(alice.call(commandInNewSession(binding)).getDuplicate())
        .as("a member that has not seen the raise serves a bound session")
        .isTrue();

    host.node.raiseFeatureLevel().get();
    Request late = commandInNewSession(alice);
    assertOnWire(() -> failedOver.call(late), "refused", "bound to another caller");
    assertThat(alice.call(early).getDuplicate()).isTrue();
    Request shared = commandInNewSession(failedOver);
    assertThat(stub(sharing, ca, "CN=bob").call(shared).getDuplicate()).isTrue();
  }

  @Test
  void aBoundSessionIsNotRefusedDuringAChangeOfMembers() throws Exception {
    var host = single(server -> server);
    TestCa ca = new TestCa(directory);
    DataBlockingStub alice = stub(closing(withTls(host, ca).start()), ca, "CN=alice");
    Request command = commandInNewSession(alice);
    for (int i = 0; i < 20; i++) {
      Membership current = host.node.status().membership();
      var change =
          host.node.changeMembership(
              MembershipChange.none().updateClientAddress(current, 1, "127.0.0.1:" + (i + 1)));
      do {
        assertThat(alice.call(command).getDuplicate()).isTrue();
      } while (!change.isDone());
      change.get();
    }
  }

  private void foundAtLevel(Members founders, int level) {
    LogDirectory place = Wal.in(cluster.logs.apply(directory.resolve("host1")));
    try {
      place.format(founders.clusterId(""), 1);
      try (LogEngine log = place.open()) {
        // A bound founder makes the level final.
        Member founder =
            founders.membership().member(1).bound(log.identity().member().incarnation());
        var first =
            SnapshotMetadata.bootstrap(
                Membership.bootstrap(List.of(founder)).withFeatureLevel(level));
        var write = log.submitChanges(List.of(GroupChange.bootstrap(1, first)));
        while (!write.advance()) {
          assertThat(write.waitsForRoom()).isFalse();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static RemoteServer.Builder withTls(TestCluster.Host host, TestCa ca) throws Exception {
    Certificates tls = ca.certificates("CN=host", ca);
    return host.builder().tls(tls.keyManager(), tls.trustManager());
  }

  /** Opens a session, and returns its first command, which has run. */
  private Request commandInNewSession(DataBlockingStub caller) {
    Request command = add(1).setSession(caller.call(OPEN).getSession()).setSequence(1).build();
    assertThat(caller.call(command).getDuplicate()).isFalse();
    return command;
  }

  @Test
  void anEmailAddressIsShownAsTextAndTheOwnerOfSessionsStaysTheSame() throws Exception {
    var host = single(server -> server);
    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificates("CN=host", ca);
    RemoteServer server =
        closing(host.builder().tls(tls.keyManager(), tls.trustManager()).bindSessions().start());
    ManagedChannel alice = channel(server, ca, "EMAILADDRESS=alice@example.com,CN=alice");
    assertThatThrownBy(() -> AdminGrpc.newBlockingStub(alice).inspect(Target.getDefaultInstance()))
        .hasMessageContaining("emailAddress=alice@example.com,CN=alice");

    String inHex =
        HexFormat.of().formatHex("alice@example.com".getBytes(StandardCharsets.US_ASCII));
    var owner = Session.Owner.of("1.2.840.113549.1.9.1=#1611" + inHex + ",CN=alice", 50, true);
    long session = TypedClient.of(Codec.LONG, host.node).onBehalfOf(owner).openSession().get().id();
    DataGrpc.newBlockingStub(alice).call(add(5).setSession(session).setSequence(1).build());
    assertThat(host.machine.total).isEqualTo(5);
  }

  private DataBlockingStub stub(RemoteServer server, TestCa ca, String subject) throws Exception {
    return DataGrpc.newBlockingStub(channel(server, ca, subject));
  }

  private ManagedChannel channel(RemoteServer server, TestCa ca, String subject) throws Exception {
    Certificates tls = ca.certificates(subject, ca);
    var credentials =
        TlsChannelCredentials.newBuilder()
            .keyManager(tls.keyManager())
            .trustManager(tls.trustManager());
    return channel(server, credentials.build());
  }
}
