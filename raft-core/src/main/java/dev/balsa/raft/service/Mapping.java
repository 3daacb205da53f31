// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.codec.MappingRule;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a {@linkplain Codec#of(Class, Mapping...) derived codec} store a class as another type:
 *
 * <pre>{@code
 * Mapping<Money> money = Mapping.of(Money.class, String.class, Money::toString, Money::parse);
 * Codec<Command> commands = Codec.of(Command.class, money);
 * }</pre>
 *
 * <p>It applies wherever exactly that class is declared, with any type arguments, and takes
 * precedence over a built-in encoding. Shapes, version checks and the state check see only the
 * stored value. A mapped class has no default, so a component with {@link Since} must hold it in an
 * {@code Optional} or a collection.
 *
 * <p>The conversions run on every member, and again when the log is replayed. So they must depend
 * only on their argument, lose nothing, and never change once a value is stored.
 *
 * <p><b>Threads.</b> Immutable. The conversions are called from several threads at once.
 *
 * @param <T> the mapped class
 */
@NullMarked
public final class Mapping<T> {
  final MappingRule rule;

  @SuppressWarnings("unchecked") // fromStored only gets what the codec of storedType has read
  private <S> Mapping(
      Class<T> type, Class<S> storedType, Conversion<T, S> toStored, Conversion<S, T> fromStored) {
    Objects.requireNonNull(storedType, "storedType");
    Objects.requireNonNull(toStored, "toStored");
    Objects.requireNonNull(fromStored, "fromStored");
    this.rule =
        new MappingRule(
            type,
            storedType,
            value -> toStored.apply(type.cast(value)),
            stored -> fromStored.apply((S) stored));
  }

  /**
   * Maps {@code type} to {@code storedType}, which is any class that the codec supports. To store
   * several values or a collection, use a record. Equal values must give equal stored values.
   *
   * @throws IllegalArgumentException if {@code type} is primitive
   */
  public static <T, S> Mapping<T> of(
      Class<T> type, Class<S> storedType, Conversion<T, S> toStored, Conversion<S, T> fromStored) {
    if (type.isPrimitive()) {
      throw new IllegalArgumentException(
          "the primitive type " + type + " cannot be mapped; wrap it in a class of your own");
    }
    return new Mapping<>(type, storedType, toStored, fromStored);
  }

  @Override
  public String toString() {
    return rule.toString();
  }

  /**
   * One direction of a mapping.
   *
   * @param <A> the type of the argument
   * @param <B> the type of the result
   */
  @FunctionalInterface
  public interface Conversion<A, B> {
    /** Never gets or returns null. An exception fails the encoding or decoding. */
    B apply(A value) throws Exception;
  }
}
