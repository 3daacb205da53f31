// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import dev.balsa.raft.service.Codec;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps existing subclasses working. New code extends {@link dev.balsa.rocksdb.RocksMachine}, which
 * reads the same data.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 */
@NullMarked
public abstract class RocksMachine<C, R> extends dev.balsa.rocksdb.RocksMachine<C, R> {
  /** Takes the codecs of the commands and the results. */
  protected RocksMachine(Codec<C> commands, Codec<R> results) {
    super(commands, results);
  }
}
