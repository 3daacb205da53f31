// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

class MessageLimitTest {
  private final RaftConfig.Builder builder = RaftConfig.builder(new MemberId(1, 1)).seed(9);

  @Test
  void lowersCommandsAndAppendsToWhatAMessageCarries() {
    RaftConfig limited = builder.build().withMessageLimit(1000);

    assertThat(limited).isEqualTo(builder.maxCommandBytes(952).maxBytesPerAppend(1000).build());
  }

  @Test
  void neverRaisesALimit() {
    RaftConfig config = builder.maxCommandBytes(100).build();

    assertThat(config.withMessageLimit(Long.MAX_VALUE)).isEqualTo(config);
  }

  @Test
  void refusesALimitThatNoCommandFits() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> builder.build().withMessageLimit(48))
        .withMessage("maxEntryBytesPerMessage must be at least 49 (maxEntryBytesPerMessage=48)");
  }
}
