// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RefusedException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OutcomeModelTest {
  @Test
  void refusalsHaveNoEffectAndOnlyThoseOfTheRequestItselfArePermanent() {
    List<RefusedException> all =
        Stream.of(Refusal.Reason.values())
            .map(reason -> new RefusedException(new Refusal(reason, 0)))
            .toList();

    assertThat(all).noneMatch(RaftException::mayHaveEffect);
    assertThat(all.stream().filter(e -> !e.isRetryable()).map(RaftException::reasonName))
        .containsExactly("TOO_LARGE", "CONFIGURATION_MISMATCH", "INVALID_CHANGE");
  }

  @Test
  void rejectionsOfCommandsThatHaveRunAdmitAnEffect() {
    List<RejectedException> all =
        Stream.of(RejectedException.Reason.values())
            .map(reason -> new RejectedException(reason, ""))
            .toList();

    assertThat(all.stream().filter(RaftException::mayHaveEffect).map(RaftException::reasonName))
        .containsExactly("RESULT_UNREADABLE", "SKIPPED");
    assertThat(all.stream().filter(RaftException::isRetryable).map(RaftException::reasonName))
        .containsExactly("LIMIT_REACHED", "OUT_OF_ORDER");
  }

  @Test
  void fromUnwrapsTheExceptionsOfFutures() {
    RaftException unknown = new OutcomeUnknownException("no reply");

    assertThat(RaftException.from(new ExecutionException(new CompletionException(unknown))))
        .isSameAs(unknown);
    assertThat(unknown.mayHaveEffect()).isTrue();
    assertThat(unknown.isRetryable()).isTrue();
    assertThat(unknown.reasonName()).isEqualTo("OUTCOME_UNKNOWN");
  }

  @Test
  void anUnknownOutcomeIsRepeatedOnlyIfIdempotent() {
    Exception unknown = new CompletionException(new OutcomeUnknownException("no reply"));
    Exception refused = new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 0));

    assertThat(mayRepeat(unknown, true)).isTrue();
    assertThat(mayRepeat(unknown, false)).isFalse();
    assertThat(mayRepeat(refused, false)).isTrue();
    assertThat(mayRepeat(new TimeoutException(), true)).isFalse();
  }

  private static boolean mayRepeat(Exception e, boolean isIdempotent) {
    RaftException failure = RaftException.from(e);
    boolean sendAgain = failure.isRetryable() && (isIdempotent || !failure.mayHaveEffect());
    return sendAgain;
  }

  @Test
  void aForeignExceptionPromisesNothingEvenIfARefusalCausedIt() {
    Exception refusal = new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 0));
    for (Exception foreign : List.of(new TimeoutException(), new IllegalStateException(refusal))) {
      RaftException failure = RaftException.from(new CompletionException(foreign));

      assertThat(failure.mayHaveEffect()).isTrue();
      assertThat(failure.isRetryable()).isFalse();
      assertThat(failure.reasonName()).isEqualTo("INTERNAL");
      assertThat(failure.getCause()).isSameAs(foreign);
    }
  }
}
