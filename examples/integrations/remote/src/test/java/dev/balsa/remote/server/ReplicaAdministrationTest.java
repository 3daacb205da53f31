// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.remote.Authorizer;
import dev.balsa.remote.Authorizer.Action;
import dev.balsa.remote.RemoteFixture;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.CreateRequest;
import dev.balsa.remote.proto.RecoveryReport;
import dev.balsa.remote.proto.SkipRequest;
import dev.balsa.remote.proto.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ReplicaAdministrationTest extends RemoteFixture {
  private static final Target SECOND = Target.newBuilder().setMember(2).build();

  @Test
  void aCallForAnotherMemberReplacesNothing() throws Exception {
    var host = single(server -> server.authorizer(Authorizer.ALLOW_ALL));
    var admin = AdminGrpc.newBlockingStub(channel(host.server));
    assertOnWire(() -> admin.replaceState(SECOND), "refused", "has reached host 1");
    assertOnWire(() -> admin.restartReplica(SECOND), "refused", "has reached host 1");
  }

  @Test
  void theRightToInspectShowsNoCommandAndChangesNothing() throws Exception {
    var host =
        single(server -> server.authorizer((caller, action, group) -> action == Action.INSPECT));
    var admin = AdminGrpc.newBlockingStub(channel(host.server));
    assertOnWire(() -> admin.getHalted(SECOND), "refused", "PERMISSION_DENIED");
    assertOnWire(() -> admin.check(SECOND), "refused", "PERMISSION_DENIED");
    assertOnWire(
        () -> admin.recover(RecoveryReport.getDefaultInstance()), "refused", "PERMISSION_DENIED");
    assertOnWire(
        () -> admin.resize(CreateRequest.getDefaultInstance()), "refused", "PERMISSION_DENIED");
    assertOnWire(() -> admin.discardReplica(SECOND), "refused", "PERMISSION_DENIED");
    assertOnWire(() -> admin.reinstateReplica(SECOND), "refused", "PERMISSION_DENIED");
    assertOnWire(
        () -> admin.skip(SkipRequest.getDefaultInstance()), "refused", "PERMISSION_DENIED");
    assertOnWire(() -> admin.replaceState(SECOND), "refused", "PERMISSION_DENIED");
    assertOnWire(() -> admin.restartReplica(SECOND), "refused", "PERMISSION_DENIED");
  }
}
