// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.frozen.api.v1;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;

/** A current release whose own package looks like a copy. */
final class Orders extends JdbcMachine<String, String> {
  Orders(JdbcMachine<?, ?> copy) {
    super(SqlDatabase.sqlite(), Codec.STRING, Codec.STRING);
    runUntil(2, copy);
  }

  @Override
  protected String apply(String command, long index) {
    return command;
  }
}
