// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

class CallStatusTest {
  @Test
  void writeToAClosedSocketIsUnavailable() {
    Status reported =
        Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException());
    Status status = CallStatus.of(reported.asRuntimeException());
    assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(status.getDescription()).isEqualTo("channel closed");
  }

  @Test
  void answerOfAMemberKeepsItsStatus() {
    Status answer = Status.UNKNOWN.withDescription("election: no leader");
    assertThat(CallStatus.of(answer.asRuntimeException())).isSameAs(answer);
  }
}
