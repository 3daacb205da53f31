// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReturnsTest {
  interface Change<T> extends Returns<Object, T> {}

  record Count(String name) implements Returns<Count, Long> {}

  record Names() implements Change<List<String>> {}

  static class Base<T> implements Change<T> {}

  static class Rename extends Base<String> {}

  static class Before {
    record Count(String name) {}
  }

  @Test
  void theResultTypeIsFoundThroughSupertypes() {
    assertThat(Returns.resultTypeOf(Count.class)).isEqualTo(Long.class);
    assertThat(Returns.resultTypeOf(Names.class)).isEqualTo(List.class);
    assertThat(Returns.resultTypeOf(Rename.class)).isEqualTo(String.class);
    assertThat(Returns.resultTypeOf(Base.class)).isEqualTo(Object.class);
    assertThat(Returns.resultTypeOf(String.class)).isEqualTo(Object.class);
  }

  @Test
  void nullFitsEveryType() {
    Long count = Returns.cast(new Count("a"), null);
    assertThat(count).isNull();
  }

  @Test
  void aDeclarationChangesNoBytes() {
    var before = Codec.of(Before.Count.class);
    var after = Codec.of(Count.class);
    assertThat(after.encode(new Count("a"))).isEqualTo(before.encode(new Before.Count("a")));
    assertThat(after.describeRecords()).isEqualTo(before.describeRecords());
  }

  @Test
  void cancellingReachesTheUntypedCall() {
    CompletableFuture<Applied<Long>> untyped = new CompletableFuture<>();
    DeclaredResults.call(new Count("a"), command -> untyped).cancel(false);
    assertThat(untyped).isCancelled();
  }
}
