// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static dev.balsa.examples.kv.server.ServiceFixture.assertFails;
import static dev.balsa.examples.kv.server.ServiceFixture.keys;
import static dev.balsa.examples.kv.server.ServiceFixture.putRequest;
import static dev.balsa.examples.kv.server.ServiceFixture.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.proto.HashKVRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.proto.WatchGrpc;
import dev.balsa.examples.kv.proto.WatchRequest;
import dev.balsa.examples.kv.server.ServiceFixture;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the clients of different versions of etcd rely on. */
@Timeout(300)
class ApiVersionsTest {
  private final ServiceFixture fixture = new ServiceFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  private Channel learnerCalledBy(String version) {
    fixture.replica.isLearner = true;
    Metadata headers = new Metadata();
    headers.put(LearnerRules.CLIENT_VERSION, version);
    return ClientInterceptors.intercept(
        fixture.kv.getChannel(), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @ParameterizedTest
  @CsvSource({
    "3.5,UNAVAILABLE",
    "unknown,UNAVAILABLE",
    "3.99999999999,UNAVAILABLE",
    "3.6,FAILED_PRECONDITION",
    "3.7.1,FAILED_PRECONDITION",
    "3.10,FAILED_PRECONDITION"
  })
  void aLearnerRefusesWithTheCodeThatTheClientRetries(String version, Status.Code code) {
    Channel learner = learnerCalledBy(version);
    assertFails(
        code,
        "etcdserver: rpc not supported for learner",
        () -> KVGrpc.newBlockingStub(learner).put(putRequest("a", "1").build()));
    assertFails(
        KvError.NOT_FOR_LEARNERS,
        () ->
            ClientCalls.blockingServerStreamingCall(
                    learner,
                    WatchGrpc.getWatchMethod(),
                    CallOptions.DEFAULT,
                    WatchRequest.getDefaultInstance())
                .next());
  }

  @Test
  void aLearnerServesWhatTheClientWouldNotRetry() {
    var old = KVGrpc.newBlockingStub(learnerCalledBy("3.4"));
    var get = rangeRequest("a", "").build();
    old.put(putRequest("a", "1").build());
    assertFails(KvError.NOT_FOR_LEARNERS, () -> old.range(get));
    var current = KVGrpc.newBlockingStub(learnerCalledBy("3.7"));
    assertThat(keys(current.rangeStream(get).next().getRangeResponse())).containsExactly("a");
  }

  @Test
  void maintenanceResponsesHaveTheFieldsOfEtcd36() {
    long first = fixture.put("a", "1");
    long last = fixture.put("a", "2");
    var maintenance = fixture.maintenance;
    var status = maintenance.status(StatusRequest.getDefaultInstance());
    assertThat(status.getDbSizeQuota()).isEqualTo(8 << 20);
    assertThat(status.getStorageVersion()).isEqualTo("3.7.0");
    assertThat(status.hasDowngradeInfo()).isTrue();
    var hash = HashKVRequest.newBuilder();
    assertThat(maintenance.hashKV(hash.build()).getHashRevision()).isEqualTo(last);
    assertThat(maintenance.hashKV(hash.setRevision(first).build()).getHashRevision())
        .isEqualTo(first);
    assertThat(maintenance.snapshot(SnapshotRequest.getDefaultInstance()).next().getVersion())
        .isEqualTo("3.7.0");
  }
}
