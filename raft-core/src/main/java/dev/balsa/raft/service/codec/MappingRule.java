// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** How a derived codec stores one type as another: the content of the API's {@code Mapping}. */
@NullMarked
public final class MappingRule {
  final Class<?> type;
  final Class<?> storedType;
  private final Conversion toStored;
  private final Conversion fromStored;

  /** One direction of the mapping, which is the user's code. */
  public interface Conversion {
    Object apply(Object value) throws Exception;
  }

  public MappingRule(
      Class<?> type, Class<?> storedType, Conversion toStored, Conversion fromStored) {
    this.type = type;
    this.storedType = storedType;
    this.toStored = toStored;
    this.fromStored = fromStored;
  }

  Object toStored(Object value) {
    try {
      return Objects.requireNonNull(toStored.apply(value), "it returned null");
    } catch (Exception e) {
      throw new IllegalArgumentException(this + " cannot store a value: " + e, e);
    }
  }

  Object fromStored(Object stored) throws IOException {
    try {
      return Objects.requireNonNull(fromStored.apply(stored), "it returned null");
    } catch (Exception e) {
      throw new IOException(this + " cannot read a value: " + e, e);
    }
  }

  @Override
  public String toString() {
    return "the mapping of " + type.getSimpleName() + " to " + storedType.getSimpleName();
  }
}
