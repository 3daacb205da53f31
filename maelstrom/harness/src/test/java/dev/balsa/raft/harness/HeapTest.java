// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.SoftReference;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

class HeapTest {
  @Test
  void aReserveThatIsFreedWhileMemoryIsLeftDoesNotEndTheRun() throws InterruptedException {
    var usedShares = DoubleStream.of(0.5, 0.4, 0.6, 0.9).iterator();
    Heap.awaitFull(usedShares::nextDouble, () -> new SoftReference<>(null));
    assertThat(usedShares.hasNext()).isFalse();
  }
}
