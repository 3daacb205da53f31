// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.shape.Shape;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A type, its codec and its shape.
 *
 * @param isOneToOne whether values that are not equal are known to have different encodings, once
 *     the application version includes all their components
 * @param parts the components, subtypes or type arguments, in the order of the shape's parts; for a
 *     mapped class, only its stored type
 */
@NullMarked
record Derived(
    Class<?> type,
    Codec<Object> codec,
    Shape shape,
    boolean isOneToOne,
    List<Derived> parts,
    @Nullable MappingRule mapping) {
  @SuppressWarnings("unchecked") // each codec is only given values of the type it was derived for
  static Derived of(
      Class<?> type, Codec<?> codec, Shape shape, boolean isOneToOne, List<Derived> parts) {
    return new Derived(type, (Codec<Object>) codec, shape, isOneToOne, parts, null);
  }

  static Derived mapped(MappingRule mapping, Derived stored) {
    Codec<Object> codec =
        Codec.of(
            (value, out) -> stored.codec.write(mapping.toStored(value), out),
            in -> mapping.fromStored(stored.codec.read(in)));
    // Not one-to-one: a snapshot must notice if the mapping merges two keys.
    return new Derived(mapping.type, codec, stored.shape, false, List.of(stored), mapping);
  }

  /** The name under which a sealed interface stores this value's type. */
  static String subtypeName(Object value) {
    Class<?> type =
        value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass();
    return type.getSimpleName();
  }
}
