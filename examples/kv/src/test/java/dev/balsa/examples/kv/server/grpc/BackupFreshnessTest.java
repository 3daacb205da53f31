// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.machine.Backup;
import dev.balsa.examples.kv.machine.Command;
import dev.balsa.examples.kv.proto.SnapshotRequest;
import dev.balsa.examples.kv.server.ServiceFixture;
import dev.balsa.raft.model.Refusal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(300)
class BackupFreshnessTest {
  private final ServiceFixture member = new ServiceFixture();

  @AfterEach
  void stop() {
    member.close();
  }

  private long savedRevision() throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    member
        .maintenance
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(piece -> file.writeBytes(piece.getBlob().toByteArray()));
    return Backup.read(
        new ByteArrayInputStream(file.toByteArray()), OutputStream.nullOutputStream());
  }

  @Test
  void aLaggingMemberCatchesUpBeforeItsBackup() throws IOException {
    long applied = member.put("a", "1");
    member.replica.missed.add(Command.of(ServiceFixture.putRequest("a", "2").build()));
    assertThat(savedRevision()).isEqualTo(applied + 1);
  }

  @ParameterizedTest
  @EnumSource(names = {"NO_LEADER", "NOT_LEADER"})
  void withoutAQuorumABackupHoldsWhatTheMemberHas(Refusal.Reason reason) throws IOException {
    long applied = member.put("a", "1");
    member.replica.refusal = reason;
    assertThat(savedRevision()).isEqualTo(applied);
  }
}
