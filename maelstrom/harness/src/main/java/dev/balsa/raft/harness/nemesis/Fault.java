// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.nemesis;

import java.io.IOException;
import java.util.random.RandomGenerator;

/** Something that goes wrong for a while. Called by one thread; begins and ends in turn. */
interface Fault {
  /** The name by which it is asked for. */
  String name();

  /** What it means that this fault had no effect, such as "no message was dropped". */
  String missingEffect();

  /**
   * Sees that it can happen to these nodes, which have just started.
   *
   * @throws IOException saying why not
   */
  default void prepare() throws IOException, InterruptedException {}

  /** Watches the cluster just before {@link #begin}. That time is not part of the fault. */
  default void aim() throws InterruptedException {}

  /**
   * Lets it happen.
   *
   * @return what happens, in a few words
   */
  String begin(RandomGenerator random) throws IOException, InterruptedException;

  /** Looks for its effect so far, before another fault kills or pauses the nodes that know it. */
  default void observe() throws InterruptedException {}

  /** Undoes it, and returns whether it had an effect. */
  boolean end() throws IOException, InterruptedException;
}
