// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.frozen;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import org.springframework.stereotype.Component;

/** The second release of a machine that is a bean. */
@Component
public final class Echo extends JdbcMachine<String, String> {
  public Echo() {
    super(SqlDatabase.sqlite(), Codec.STRING, Codec.STRING);
    runUntil(2, new dev.balsa.examples.frozen.v1.Echo());
  }

  @Override
  protected String apply(String command, long index) {
    return command + " from 2";
  }
}
