// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.proto.HashKVRequest;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.proto.StatusRequest;
import dev.balsa.examples.kv.server.ServiceFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the clients of different versions of etcd rely on. */
@Timeout(300)
class ApiVersionsTest {
  private final ServiceFixture fixture = new ServiceFixture();

  @AfterEach
  void stop() {
    fixture.close();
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
