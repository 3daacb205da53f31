// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** How Balsa's members are set up. It reaches their JVMs as system properties. */
@NullMarked
public record MemberSetup(Variant variant, int defaultGroups, int sessions, boolean applyOnLoop) {
  Mode mode() {
    return variant.mode();
  }

  /** The number of groups or shards that take the load. */
  int groups() {
    if (variant.count() > 0) {
      return variant.count();
    }
    return mode() == Mode.GROUPS || mode() == Mode.FLOOR ? defaultGroups : 1;
  }

  List<String> javaOptions() {
    return List.of(
        "-Dbench.mode=" + variant,
        "-Dbench.groups=" + defaultGroups,
        "-Dbench.sessions=" + sessions,
        "-Dbench.applyOnLoop=" + applyOnLoop);
  }

  static MemberSetup ofThisJvm() {
    return new MemberSetup(
        Variant.parse(System.getProperty("bench.mode", "leader")),
        Integer.getInteger("bench.groups", 1),
        Integer.getInteger("bench.sessions", 1),
        Boolean.getBoolean("bench.applyOnLoop"));
  }
}
