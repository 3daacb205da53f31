// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.DataGrpc;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Target;
import dev.balsa.remote.proto.WatchRequest;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.netty.pkitesting.X509Bundle;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the port adds to a host's health. */
@Isolated("reads the log")
@Execution(ExecutionMode.SAME_THREAD)
@Tag("slow")
class PortOutcomesTest extends RemoteFixture {
  private static List<String> notices(TestCluster.Host host) {
    return Diagnosis.notices(
            List.of(host.shards == null ? HostReport.of(host.node) : HostReport.of(host.shards)))
        .stream()
        // The fixture's machine supports a version to which these tests never raise it.
        .filter(notice -> !notice.contains("#raise-pending"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachRequestCountsOnceAndNonsenseNeverFails(boolean isSharded) throws Exception {
    cluster.options = options -> options.requestTimeout(Duration.ofSeconds(60));
    TestCluster.Host host =
        cluster.start(directory, 1, isSharded, it -> it.authorizer(Authorizer.ALLOW_ALL)).host(1);
    if (isSharded) {
      host.shards.create(1, Set.of(1L)).get();
      cluster.awaitSettledShard(1, 1);
    }
    var channel = channel(host.server);
    var data = DataGrpc.newBlockingStub(channel);
    HostMetrics metrics = host.host.metrics();
    var unused = data.call(add(1).setShard(1).build());
    unused = data.call(Request.newBuilder().setShard(1).setQuery(encoded("total")).build());
    ByteString junk = ByteString.copyFromUtf8("?");
    List<Request.Builder> nonsense =
        List.of(
            Request.newBuilder().setShard(1),
            Request.newBuilder().setShard(1).setCommand(junk),
            Request.newBuilder().setShard(1).setQuery(junk),
            Request.newBuilder().setShard(1).setJsonCommand("{"),
            Request.newBuilder().setShard(1).setQuery(encoded("total")).setMinIndex(-1),
            add(1).setShard(-1),
            add(1).setShard(99),
            add(1).setShard(1).setSession(999).setSequence(1),
            add(1).setShard(1).setSession(-1).setSequence(-1),
            add(1).setShard(1).setKey("k".repeat(300)),
            Request.newBuilder().setShard(1).setQuery(encoded("bug")),
            Request.newBuilder().setShard(1).setQuery(encoded("bug")),
            Request.newBuilder()
                .setShard(1)
                .setWatch(WatchRequest.newBuilder().setQuery(encoded("bug"))));
    try (CapturedLog log = new CapturedLog()) {
      for (Request.Builder request : nonsense) {
        assertThatThrownBy(() -> data.call(request.build()))
            .isInstanceOf(StatusRuntimeException.class);
      }
      assertThat(log.text()).containsOnlyOnce("IllegalArgumentException: no query bug");
    }
    assertOnWire(() -> data.call(add(Long.MIN_VALUE).setShard(1).build()), "refused", "DECLINED");
    // Neither may hide that the queries throw.
    unused = data.call(Request.newBuilder().setListQueries(Empty.getDefaultInstance()).build());
    var unusedReport = AdminGrpc.newBlockingStub(channel).inspect(Target.getDefaultInstance());

    awaitAsserted(
        () -> {
          assertThat(metrics.callsServed.value()).isEqualTo(2);
          assertThat(metric(host.server, "served")).isEqualTo(2);
          assertThat(metrics.callsRejected.value()).isOne();
          assertThat(metrics.callsInvalid.value()).isEqualTo(nonsense.size());
          assertThat(metrics.callsFailed.value()).isZero();
          assertThat(metrics.queryExceptions.value()).isEqualTo(3);
          assertThat(notices(host)).singleElement().asString().contains("3 queries in a row");
        });

    if (isSharded) {
      host.shards.client(1).execute(1L).get();
      host.shards.read(1, machine -> machine.total).get();
      awaitAsserted(() -> assertThat(metrics.callsServed.value()).isEqualTo(4));
    }
  }

  private void call(TestCluster.Host host, Certificates server, X509Bundle client)
      throws Exception {
    var credentials =
        TlsChannelCredentials.newBuilder()
            .keyManager(client.toKeyManagerFactory().getKeyManagers())
            .trustManager(server.trustManager())
            .build();
    var _ = DataGrpc.newBlockingStub(channel(host.server, credentials)).call(add(1).build());
  }

  @Test
  void namesTheExpiringAndExpiredCertificatesOfItsOwnCa() throws Exception {
    cluster.options = options -> options.requestTimeout(Duration.ofSeconds(60));
    TestCa ca = new TestCa(directory);
    Certificates tls = ca.certificates("CN=host", ca);
    TestCluster.Host host = single(it -> it.tls(tls.keyManager(), tls.trustManager()));
    call(host, tls, ca.withDaysLeft("CN=fresh", 11));
    call(host, tls, ca.withDaysLeft("CN=app", 9));
    assertThat(notices(host)).singleElement().asString().contains("CN=app expires at");
    assertThat(metric(host.server, "client_certificates_expiring")).isOne();

    call(host, tls, ca.withDaysLeft("CN=app", 99));
    call(host, tls, ca.withDaysLeft("CN=app", 9));
    assertThat(metric(host.server, "client_certificates_expiring")).isZero();

    try (CapturedLog log = new CapturedLog()) {
      X509Bundle foreign = new TestCa(directory).withDaysLeft("CN=foreign", -1);
      assertThatThrownBy(() -> call(host, tls, foreign)).isInstanceOf(StatusRuntimeException.class);
      X509Bundle expired = ca.withDaysLeft("CN=late", -1);
      assertThatThrownBy(() -> call(host, tls, expired)).isInstanceOf(StatusRuntimeException.class);
      awaitAsserted(() -> assertThat(log.text()).contains("CN=late has expired at"));
    }
    assertThat(notices(host)).singleElement().asString().contains("CN=late has expired at");
    assertThat(host.host.metrics().callsFailed.value()).isZero();
  }
}
