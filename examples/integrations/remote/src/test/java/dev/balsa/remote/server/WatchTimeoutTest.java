// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.proto.WatchRequest;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** How long a server parks a watch. */
class WatchTimeoutTest {
  @Test
  void aWatchIsAuthorizedAgainWithinTwoMinutes() {
    WatchRequest endless = WatchRequest.newBuilder().setTimeoutMillis(Integer.MAX_VALUE).build();
    assertThat(ServerWatches.timeoutOf(endless)).hasMinutes(2);
    assertThat(ServerWatches.timeoutOf(WatchRequest.getDefaultInstance()))
        .isBetween(Duration.ofMinutes(1), Duration.ofMinutes(2));
  }
}
