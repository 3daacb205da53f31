// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.remote.RemoteFixture;
import dev.balsa.remote.RemoteServer;
import dev.balsa.remote.TestCa;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.DataGrpc.DataBlockingStub;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Target;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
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
  void callerGetsHalfOfTheSessionsOnlyWithThePreset(boolean isPreset) throws Exception {
    cluster.isPreset = isPreset;
    var host = single(server -> server);
    await(() -> GroupSettings.of(host.node).isStrict() == isPreset);
    TypedClient.of(Codec.LONG, host.node)
        .changeLimits(SessionLimits.DEFAULT.withMaxSessions(4))
        .get();
    var greedy = DataGrpc.newBlockingStub(channel(host.server));
    for (int i = 0; i < (isPreset ? 2 : 4); i++) {
      greedy.call(OPEN);
    }
    assertOnWire(
        () -> greedy.call(OPEN),
        "refused",
        isPreset ? "50 % of maxSessions=4" : "4 sessions are open");
    if (isPreset) {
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
    RemoteServer server =
        closing(host.builder().tls(tls.keyManager(), tls.trustManager()).bindSessions().start());
    DataBlockingStub alice = stub(server, ca, "CN=alice");
    DataBlockingStub bob = stub(server, ca, "CN=bob");
    long session = alice.call(OPEN).getSession();
    Request command = add(5).setSession(session).setSequence(1).build();
    alice.call(command);

    assertOnWire(() -> bob.call(command), "refused", "bound to another caller");
    bob.call(Request.newBuilder().setCloseSession(session).build());
    assertThat(stub(server, ca, "CN=alice").call(command).getDuplicate()).isTrue();

    alice.call(add(1).setKey("order").build());
    assertThat(bob.call(add(1).setKey("order").build()).getDuplicate()).isTrue();
    assertThat(host.machine.total).isEqualTo(6);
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
