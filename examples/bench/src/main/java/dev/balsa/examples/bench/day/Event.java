// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** What happens to the cluster while the clients run. */
@NullMarked
public enum Event {
  QUIET("nothing"),
  SNAPSHOT("a snapshot and a state check"),
  RESTART("a rolling restart"),
  KILL("kill -9 of the leader"),
  FREEZE("the leader freezes"),
  PARTITION("the leader is cut off from its peers");

  final String description;

  Event(String description) {
    this.description = description;
  }

  /** Its name on the command line and in the plot. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
