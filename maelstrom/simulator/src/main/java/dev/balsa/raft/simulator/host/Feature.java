// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The parts of the library that a seed can have on or off. */
@NullMarked
public enum Feature {
  LEASES,
  REPAIR,
  TIME,
  SESSIONS,
  DATABASES,
  SHARDS,
  MISTAKES,
  ALL_FOUNDERS,
  PRESET,
  AUTOMATIC_SKIPS,
  EARLY_CHECKS,
  REPLACE_AFTER;

  /** Its name in reports. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
