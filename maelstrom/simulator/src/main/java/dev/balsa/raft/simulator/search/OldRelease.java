// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The release from which the user upgrades.
 *
 * @param version the highest application version that it supports
 * @param answers null unless its answers are compared
 */
@NullMarked
public record OldRelease<O extends TypedMachine<?, ?>, Q>(
    Supplier<? extends O> machines, int version, @Nullable Answers<O, Q> answers) {
  /** The user's code. */
  public interface Handler<O, Q> {
    @Nullable Object answer(O machine, Q query) throws Exception;
  }

  /** How it decodes and answers queries. */
  public record Answers<O, Q>(Codec<Q> codec, Handler<O, Q> handler) {}

  /** The same query for an old machine; null if that does not know it. */
  @SuppressWarnings(
      "unchecked") // the machines come from this release, and its codec checks the request
  @Nullable QueryDraw<Object> translate(QueryDraw<?> query) {
    Answers<O, Q> known = answers;
    Object request = query.request();
    if (known == null || request == null) {
      return null;
    }
    try {
      Codec<Object> writer = (Codec<Object>) Objects.requireNonNullElse(query.codec(), known.codec);
      Q old = known.codec.decode(writer.encode(request));
      return writer.requiredVersion(request) > version
          ? null
          : new QueryDraw<>(
              query.name(), old, null, machine -> known.handler.answer((O) machine, old));
    } catch (IOException | RuntimeException unknown) {
      return null;
    }
  }
}
