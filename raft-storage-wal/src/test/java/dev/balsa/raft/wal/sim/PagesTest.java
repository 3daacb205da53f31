// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Pages that share their bytes, against arrays that share nothing. */
class PagesTest {
  @Property(tries = 200)
  void whatIsDoneToOneCopyShowsInNoOther(@ForAll long seed) {
    Random random = new Random(seed);
    List<Pages> copies = new ArrayList<>(List.of(new Pages()));
    List<byte[]> twins = new ArrayList<>(List.of(new byte[0]));
    for (int step = 0; step < 60; step++) {
      int one = random.nextInt(copies.size());
      if (random.nextInt(8) == 0) {
        copies.add(copies.get(one).copy());
        twins.add(twins.get(one).clone());
      } else {
        twins.set(one, change(copies.get(one), twins.get(one), random));
      }
    }
    for (int one = 0; one < copies.size(); one++) {
      byte[] twin = twins.get(one);
      assertThat(copies.get(one).toArray()).isEqualTo(twin);
      int from = random.nextInt(twin.length + 1);
      ByteBuffer part = ByteBuffer.allocate(random.nextInt(twin.length - from + 1));
      copies.get(one).read(part, from, part.capacity());
      assertThat(part.flip()).isEqualTo(ByteBuffer.wrap(twin, from, part.capacity()));
    }
  }

  /** Does the same to both; returns the twin as it is then. */
  private static byte[] change(Pages pages, byte[] twin, Random random) {
    int at = random.nextBoolean() ? random.nextInt(4_096) : 512 * random.nextInt(8);
    if (at < twin.length && random.nextInt(4) == 0) {
      pages.truncate(at);
      return Arrays.copyOf(twin, at);
    }
    if (at < twin.length && random.nextInt(3) == 0) {
      pages.flipBit(8L * at);
      twin[at] ^= 1;
      return twin;
    }
    byte[] bytes = new byte[8 + random.nextInt(2_048)];
    random.nextBytes(bytes);
    int from = random.nextInt(8);
    int length = bytes.length - from;
    pages.write(bytes, from, at, length);
    byte[] longer = Arrays.copyOf(twin, Math.max(twin.length, at + length));
    System.arraycopy(bytes, from, longer, at, length);
    return longer;
  }
}
