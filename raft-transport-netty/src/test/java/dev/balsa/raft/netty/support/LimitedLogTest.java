// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.support.LimitedLog.Kind;
import dev.balsa.raft.node.CapturedLog;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class LimitedLogTest {
  @RegisterExtension final CapturedLog captured = new CapturedLog();
  private long now;
  private final LimitedLog log = new LimitedLog(() -> now);

  @Test
  void repeatedCauseIsLoggedOncePerIntervalWithACount() {
    for (int i = 0; i < 5; i++) {
      log.log(Kind.MALFORMED, "a", "from a", "first bytes ff0" + i);
    }
    assertThat(captured.lines("from a")).hasSize(1);
    now += LimitedLog.INTERVAL_NANOS;
    log.log(Kind.MALFORMED, "a", "from a", "first bytes 00");
    assertThat(captured.lines("from a", "and 4 more like this")).hasSize(1);
  }

  @Test
  void noisyPeerNeitherFloodsTheLogNorHidesOthers() {
    for (int i = 0; i < 1000; i++) {
      log.log(Kind.REFUSED, "a", "from a", "member " + i);
    }
    log.log(Kind.REFUSED, "b", "from b", "member 1");
    log.log(Kind.TOO_SLOW, "a", "from a", "timeout");
    assertThat(captured.lines("from a: member")).hasSize(LimitedLog.MAX_CAUSES + 1);
    assertThat(captured.lines("from b")).hasSize(1);
    assertThat(captured.lines("from a: timeout")).hasSize(1);
  }

  @Test
  void numberOfTrackedPeersIsBounded() {
    for (int i = 0; i < 2 * LimitedLog.MAX_SOURCES; i++) {
      log.log(Kind.REFUSED, "peer " + i, "early", "refused");
    }
    assertThat(captured.lines("early")).hasSize(LimitedLog.MAX_SOURCES + 1);
    now += LimitedLog.INTERVAL_NANOS;
    log.log(Kind.REFUSED, "a", "late", "refused");
    log.log(Kind.REFUSED, "b", "late", "refused");
    assertThat(captured.lines("late")).hasSize(2);
  }

  @Test
  void textOfAPeerStaysOneLine() {
    log.log(Kind.REFUSED, "a", "from a", "x\r\nERROR {}");
    assertThat(captured.lines("from a: x\\u000d\\u000aERROR {}")).hasSize(1);
  }
}
