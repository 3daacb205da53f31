// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.sample;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * A copy that {@link Releases} has frozen runs beside members with the real release, so an edit
 * could make their rows differ. The simulation cannot notice one, since it has only the copy.
 */
class FrozenCopiesTest {
  @Test
  void noCopyWasEdited() {
    assertDoesNotThrow(() -> new Releases(Path.of("")).requireUnchangedCopies());
  }
}
