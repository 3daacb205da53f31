// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.NavigableMap;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class RowChangesTest {
  @Property(tries = 100)
  void aCommitStoresTheTableAndSkipsRowsThatCameAndWent(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    SessionRows rows = new SessionRows();
    NavigableMap<byte[], byte[]> database = SessionRows.newMap();
    for (int commit = 0; commit < 10; commit++) {
      for (int i = random.nextInt(30); i > 0; i--) {
        byte[] key = {SessionRows.RESULT, (byte) random.nextInt(6)};
        if (random.nextBoolean()) {
          rows.put(key, new byte[] {(byte) random.nextInt(3)});
        } else {
          rows.remove(key);
        }
      }
      rows.takeChanges()
          .forEach(
              (key, value) -> {
                if (value == null) {
                  assertThat(database.remove(key)).as("the deleted row").isNotNull();
                } else {
                  database.put(key, value);
                }
              });
      assertThat(rows.changedBytes()).isZero();
      // Loading checks every row against the header's checksum.
      assertThat(SessionRows.load(database::forEach).bytes()).isEqualTo(rows.bytes());
    }
  }
}
