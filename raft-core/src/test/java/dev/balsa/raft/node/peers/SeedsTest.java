// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.SilentTransport;
import dev.balsa.raft.spi.Introduction;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SeedsTest {
  private int questions;
  private int listensAt = 2;

  /** Each question takes a second. The seed listens first, and adds its group later. */
  private Seeds seeds(Duration timeout) {
    SilentTransport transport =
        new SilentTransport(1) {
          @Override
          public Introduction ask(String address) throws IOException {
            if (++questions < listensAt) {
              throw new IOException("connection refused");
            }
            Map<Long, String> members = questions > listensAt + 1 ? Map.of(1L, address) : Map.of();
            return new Introduction(77, new TreeMap<>(members));
          }
        };
    return new Seeds(List.of("m1"), transport, () -> questions * 1_000_000_000L, timeout);
  }

  @Test
  void waitsForASeedToListenAndThenForItsFirstGroup() throws IOException {
    Seeds seeds = seeds(Duration.ofSeconds(30));

    assertThat(seeds.ask().clusterId()).isEqualTo(77);
    assertThat(questions).isEqualTo(2);
    assertThat(seeds.contacts().addresses()).isEqualTo(Map.of(1L, "m1"));
    seeds.contacts();
    assertThat(questions).isEqualTo(4);
  }

  @Test
  void givesUpAtTheTimeoutWithTheReasonAndThenAsksOnlyOnce() {
    listensAt = 100;
    Seeds seeds = seeds(Duration.ofSeconds(2));

    assertThatThrownBy(seeds::ask)
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("m1", "joinTimeout (2000 ms)", "connection refused");
    assertThat(questions).isEqualTo(2);
    assertThatThrownBy(seeds::contacts).isInstanceOf(IOException.class);
    assertThat(questions).isEqualTo(3);
  }

  @Test
  void aClosingHostDoesNotWait() {
    Seeds seeds = seeds(Duration.ofDays(1));
    seeds.cancelWhen(() -> true);

    assertThatThrownBy(seeds::contacts).isInstanceOf(IOException.class);
    assertThat(questions).isOne();
  }
}
