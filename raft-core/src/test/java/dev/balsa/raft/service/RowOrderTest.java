// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;

class RowOrderTest {
  @Property
  void rowsKeepTheOrderOfUnsignedBytes(
      @ForAll @Size(max = 20) byte[] prefix,
      @ForAll @Size(max = 20) byte[] first,
      @ForAll @Size(max = 20) byte[] second) {
    byte[] a = join(prefix, first);
    byte[] b = join(prefix, second);
    assertThat(Integer.signum(SessionRows.compare(a, b)))
        .isEqualTo(Integer.signum(Arrays.compareUnsigned(a, b)));
  }

  private static byte[] join(byte[] prefix, byte[] rest) {
    byte[] all = Arrays.copyOf(prefix, prefix.length + rest.length);
    System.arraycopy(rest, 0, all, prefix.length, rest.length);
    return all;
  }
}
