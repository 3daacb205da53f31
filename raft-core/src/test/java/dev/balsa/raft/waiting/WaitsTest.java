// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.waiting;

import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static dev.balsa.raft.waiting.Waits.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class WaitsTest {
  @Test
  void returnsTheFirstValueThatMeetsTheCondition() {
    Iterator<String> values = Arrays.asList(null, "first", "second").iterator();
    assertThat(awaitValue(values::next, Objects::nonNull)).isEqualTo("first");
  }

  @Test
  void pollsInTheCallersThread() {
    assertThat(awaitValue(Thread::currentThread, any -> true)).isSameAs(Thread.currentThread());
  }

  @Test
  void aFailedAssertionInAConditionIsNotRepeated() {
    AssertionError failure = new AssertionError("injected");
    assertThatThrownBy(
            () ->
                await(
                    () -> {
                      throw failure;
                    }))
        .isSameAs(failure);
  }

  @Test
  void onlyTransientFailuresAreRepeated() {
    Exception lasting = new IllegalStateException("injected");
    Iterator<Exception> failures = List.of(new IOException("injected"), lasting).iterator();
    assertThatThrownBy(
            () ->
                awaitSuccess(
                    () -> {
                      throw failures.next();
                    },
                    IOException.class::isInstance))
        .isSameAs(lasting);
  }

  /** JUnit's timeouts rely on this. */
  @Test
  void anInterruptEndsTheWait() {
    try {
      assertThatThrownBy(
              () ->
                  await(
                      () -> {
                        Thread.currentThread().interrupt();
                        return false;
                      }))
          .isInstanceOf(InterruptedException.class);
    } finally {
      Thread.interrupted();
    }
  }
}
