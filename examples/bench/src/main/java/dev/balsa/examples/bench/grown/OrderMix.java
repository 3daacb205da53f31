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
  /** A point read before each. */
  HALF_READS,
  /** Each order has an idempotency key. */
  KEYS,
  /** One order in a thousand is rejected after a write, which repeats the transaction. */
  REJECTIONS
}
