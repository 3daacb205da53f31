// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import org.jspecify.annotations.NullMarked;

/** What a client sends. */
@NullMarked
public enum OrderMix {
  /** Orders in a session. */
  PLAIN,
  /** Also a point read with every tenth. */
  READS,
  /** Each order has an idempotency key. */
  KEYS,
  /** Every hundredth order has a duplicate id. */
  REJECTIONS
}
