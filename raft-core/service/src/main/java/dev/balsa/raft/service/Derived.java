// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.shape.Shape;
import org.jspecify.annotations.NullMarked;

/**
 * A type, its codec and its shape.
 *
 * @param isOneToOne whether values that are not equal are known to have different encodings, once
 *     the application version includes all their components
 */
@NullMarked
record Derived(Class<?> type, Codec<Object> codec, Shape shape, boolean isOneToOne) {
  @SuppressWarnings("unchecked") // each codec is only given values of the type it was derived for
  static Derived of(Class<?> type, Codec<?> codec, Shape shape, boolean isOneToOne) {
    return new Derived(type, (Codec<Object>) codec, shape, isOneToOne);
  }
}
