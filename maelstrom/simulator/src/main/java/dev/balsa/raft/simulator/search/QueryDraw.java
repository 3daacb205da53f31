// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.service.ResultTypes;
import dev.balsa.raft.simulator.service.Values;
import dev.balsa.raft.simulator.time.Payloads;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One of the user's queries, ready to run.
 *
 * @param name such as "query 1"
 * @param request the generated query; null if the test gave a function of the machine instead
 * @param codec that of the request, if the test gave one
 */
@NullMarked
public record QueryDraw<M>(
    String name, @Nullable Object request, @Nullable Codec<?> codec, Handler<M> handler) {
  /** The user's code. */
  public interface Handler<M> {
    @Nullable Object ask(M machine) throws Exception;
  }

  /** The answer. Throws if its type is not the declared one. */
  public @Nullable Object ask(M machine) throws Exception {
    Object answer;
    try {
      answer = handler.ask(machine);
    } catch (Exception e) {
      // A command with this value is rejected too. The query fails for its caller alone.
      if (request != null && Verdict.causes(e).anyMatch(QueryDraw::isUnstorableValue)) {
        throw RejectedException.of(
            "invalid-parameter", "the database cannot hold a value of the query");
      }
      if (!(e instanceof RejectedException) && isBeforeItsRaise(machine)) {
        throw RejectedException.of("version", "the query needs a higher application version");
      }
      throw e;
    }
    String mismatch = request == null ? null : ResultTypes.mismatch(request.getClass(), answer);
    if (mismatch != null) {
      throw new IllegalStateException(mismatch);
    }
    return answer;
  }

  /** Whether a raise that is still to come brings the version that the query's records name. */
  private boolean isBeforeItsRaise(M machine) {
    if (request == null || !(machine instanceof TypedMachine<?, ?> typed)) {
      return false;
    }
    TypedControl control = TypedControl.find(typed).orElseThrow();
    int needed = requiredVersion(request);
    return control.version() < needed && needed <= control.supportedVersion();
  }

  @SuppressWarnings("unchecked") // either codec is one for the request
  private int requiredVersion(Object query) {
    try {
      return ((Codec<Object>) (codec == null ? Codec.of(query.getClass()) : codec))
          .requiredVersion(query);
    } catch (IllegalArgumentException notDerivable) {
      Since mark = query.getClass().getAnnotation(Since.class);
      return mark == null ? 1 : mark.value();
    }
  }

  /** For a failure's message. */
  public String describe() {
    return request == null ? name : name + ", " + Payloads.describe(Values.text(request)) + ",";
  }

  /**
   * By its origin, since this module does not depend on the database's. A type that can never be
   * bound is a bug.
   */
  private static boolean isUnstorableValue(Throwable cause) {
    return cause instanceof IllegalArgumentException
        && Arrays.stream(cause.getStackTrace())
            .limit(1)
            .anyMatch(frame -> frame.getClassName().equals("dev.balsa.jdbc.dialect.Parameters"))
        && !String.valueOf(cause.getMessage()).startsWith("cannot bind");
  }
}
