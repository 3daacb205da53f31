// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import org.junit.jupiter.api.Test;

class H2MoveTest extends SqlMoveContract {
  H2MoveTest() {
    super(SqlDatabase.h2(), "");
  }

  @Test
  void identityColumnsAndSequencesAreRefused() throws Exception {
    found();
    assertRefused(new Moved(table(", id BIGINT GENERATED ALWAYS AS IDENTITY")), "NAMES.ID");
    assertRefused(new Moved(table(""), "CREATE SEQUENCE ids"), "IDS", "use the command's index");
  }
}
