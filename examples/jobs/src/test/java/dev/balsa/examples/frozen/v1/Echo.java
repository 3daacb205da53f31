// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.frozen.v1;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import org.springframework.stereotype.Component;

/** The copy of the first release, with its annotation. */
@Component
public final class Echo extends JdbcMachine<String, String> {
  public Echo() {
    super(SqlDatabase.sqlite(), Codec.STRING, Codec.STRING);
  }

  @Override
  protected String apply(String command, long index) {
    return command + " from 1";
  }
}
