// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The clients, each with its own connections. */
@NullMarked
enum ClientKind {
  WRITER,
  PRODUCER,
  READER,
  WATCHERS;

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
