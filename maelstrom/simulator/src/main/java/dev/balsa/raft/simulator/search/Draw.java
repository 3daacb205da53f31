// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.search.EarlierResults.Picker;
import dev.balsa.raft.simulator.search.EarlierResults.Result;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One call of the user's generator, which can be repeated. Removing a command changes the ids that
 * a counter assigns later, so shrinking must generate the commands that name those ids again.
 */
@NullMarked
public final class Draw<C> {
  /** A written or derived generator of commands or queries. */
  public interface Generator<T> {
    T next(SeededRandom random, Picker earlier, DrawContext context);
  }

  /** A command and its encoding. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Repeated(Object command, byte[] bytes) {}

  private final Generator<C> generator;
  private final Codec<C> codec;
  private final SeededRandom start;
  private final C command;
  final DrawContext context;

  /** For each pick, the step whose result it got; null if there was none. */
  private final List<@Nullable Draw<?>> sources = new ArrayList<>();

  /** Generates a command, which advances {@code random}. */
  public Draw(Generator<C> generator, Codec<C> codec, SeededRandom random, EarlierResults earlier) {
    this.generator = generator;
    this.codec = codec;
    this.start = random.copy();
    this.context = earlier.newCommandContext();
    Picker recording =
        (matches, seed) -> {
          Result picked = earlier.pick(matches, seed);
          sources.add(picked == null ? null : picked.source());
          return picked;
        };
    this.command = generator.next(random, recording, context);
  }

  public C command() {
    return command;
  }

  /** The command for the results of a shorter run; null if the original one should be sent. */
  @Nullable Repeated repeat(EarlierResults earlier, int version) {
    if (sources.stream().allMatch(Objects::isNull) && !context.hasReused()) {
      return null;
    }
    Iterator<@Nullable Draw<?>> left = sources.iterator();
    Picker repeating =
        (matches, seed) -> {
          Draw<?> source = left.hasNext() ? left.next() : null;
          return source == null ? null : earlier.pickAgain(matches, source);
        };
    try {
      C again = generator.next(start.copy(), repeating, context.repeatIn(earlier.values));
      byte[] bytes = codec.encode(again);
      // A generator that lacks a result often falls back to another command. That would keep
      // steps which this one never used.
      boolean isUsable =
          again.getClass() == command.getClass() && codec.requiredVersion(again) <= version;
      return isUsable && !Arrays.equals(bytes, codec.encode(command))
          ? new Repeated(again, bytes)
          : null;
    } catch (RuntimeException e) {
      return null; // it expects a result that this run lacks, which is no fault of the machine
    }
  }
}
