// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.store.KeyRange;

/** Keys and ranges as they stand in requests. */
public final class Keys {
  private Keys() {}

  /** The range that {@code key} and {@code rangeEnd} mean; see {@link KeyRange#of}. */
  public static KeyRange range(ByteString key, ByteString rangeEnd) {
    return KeyRange.of(key.toByteArray(), rangeEnd.toByteArray());
  }
}
