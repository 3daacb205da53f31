// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.bench.measure.Figures;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The manual's rule for the heap. A member that runs out of memory exits, and the call throws. */
@Tag("slow")
@Timeout(300)
class HeapRuleTest {
  @TempDir private Path directory;
  private final Figures figures = new Figures();

  @Test
  void aMillionCopiedEntriesTakeASnapshotAndACheckAtOnceIn205Mebibytes() throws IOException {
    int entries = 1_000_000;
    new HeapBenchmark(directory, figures, entries).runCopying();
    assertThat(figures.median("copied map: live heap, MiB", entries)).isGreaterThan(70);
    assertThat(figures.median("copied map: snapshot and check pass in, MiB", entries))
        .isEqualTo(205);
  }

  @Test
  void twiceTheStatePlus128MebibytesIsEnoughForABackupACatchUpAndARestart() throws IOException {
    int entries = 50_000;
    new HeapBenchmark(directory, figures, entries).runPersistent(0);
    double live = figures.median("live heap after the restart, MiB", entries);
    assertThat(figures.median("heap limit, MiB", entries)).isLessThanOrEqualTo(2 * live + 128);
  }
}
