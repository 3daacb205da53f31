// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.From;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class KeyRangesTest {
  /** Every key that can tell two sets of such ranges apart. */
  private static final List<String> KEYS =
      List.of("", "a", "a~", "b", "b~", "c", "c~", "d", "d~", "e", "e~");

  @Provide
  Arbitrary<KeyRange> ranges() {
    Arbitrary<String> ends = Arbitraries.of("a", "b", "c", "d", "e");
    return Combinators.combine(ends, ends.injectNull(0.2))
        .as(
            (from, to) ->
                new KeyRange(from.getBytes(UTF_8), to == null ? null : to.getBytes(UTF_8)));
  }

  @Property
  void aRangeIsCoveredIfEachOfItsKeysIsThere(
      @ForAll List<@From("ranges") KeyRange> some, @ForAll("ranges") KeyRange asked) {
    KeyRanges set = new KeyRanges();
    some.forEach(set::add);
    boolean isThere =
        KEYS.stream()
            .map(key -> key.getBytes(UTF_8))
            .filter(asked::contains)
            .allMatch(key -> some.stream().anyMatch(range -> range.contains(key)));
    Assume.that(!asked.isEmpty());
    assertThat(set.covers(asked)).isEqualTo(isThere);
  }
}
