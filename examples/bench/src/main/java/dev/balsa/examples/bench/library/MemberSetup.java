// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** How Balsa's members are set up. It reaches their JVMs as system properties. */
@NullMarked
public record MemberSetup(Mode mode, int groups, int sessions, boolean applyOnLoop) {
  List<String> javaOptions() {
    return List.of(
        "-Dbench.mode=" + mode.name(),
        "-Dbench.groups=" + groups,
        "-Dbench.sessions=" + sessions,
        "-Dbench.applyOnLoop=" + applyOnLoop);
  }

  static MemberSetup ofThisJvm() {
    return new MemberSetup(
        Mode.valueOf(System.getProperty("bench.mode", "LEADER")),
        Integer.getInteger("bench.groups", 1),
        Integer.getInteger("bench.sessions", 1),
        Boolean.getBoolean("bench.applyOnLoop"));
  }
}
