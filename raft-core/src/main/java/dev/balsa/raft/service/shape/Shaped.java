// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.shape;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** A derived codec. */
@NullMarked
public interface Shaped {
  /** The layout of the codec's bytes, also for a scalar. A mapped class has its stored type's. */
  Shape shape();

  /**
   * Throws what a record's constructor or a mapping throws for one value within the codec's type.
   *
   * @param part the very instance within {@link #shape}
   */
  void check(Shape part, byte[] value) throws IOException;

  /** The declared class of a part, which for a mapping is the mapped class. */
  Class<?> typeOf(Shape part);

  /** The bytes of a value of that class. */
  byte[] encode(Shape part, Object value);
}
