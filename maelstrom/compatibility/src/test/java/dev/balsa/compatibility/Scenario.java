// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

/**
 * Writes one kind of data into a directory, with the answers that it must give, and checks them.
 * The release writes round 1, which is stored. Before a rollback, the working tree adds round 2.
 */
interface Scenario extends AutoCloseable {
  /** Stores data and its answers, and then kills the members. Only the newest release is run. */
  default void fill(Build writer, int round) throws Exception {
    throw new UnsupportedOperationException("only older releases have stored this scenario");
  }

  /** Opens the data of this round and those before, and checks it. The members may stay up. */
  void verify(Build reader, int round) throws Exception;

  /** Goes on after the working tree has verified round 1, with steps that may end the rollback. */
  default void finishUpgrade() throws Exception {}

  /** Goes on after the release has verified round 2. */
  default void finishRollback() throws Exception {}

  /** Ends the members that run. */
  @Override
  void close();
}
