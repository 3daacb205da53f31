// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class EngineNoticesTest {
  private static HostReport host(long id, String... engines) throws IOException {
    HostReport report =
        new HostReport(
            id,
            List.of(),
            List.of(),
            List.of(),
            CatalogReport.NONE,
            List.of(),
            List.of(),
            List.of());
    report.engines.addAll(List.of(engines));
    return HostReport.decode(report.encode());
  }

  @Test
  void eachEngineWithTwoVersionsGetsANotice() throws IOException {
    List<HostReport> reports =
        List.of(
            host(3, "SQLite 3.53.4", "H2 2.3.232"),
            host(2, "SQLite 3.51.3"),
            host(1, "SQLite 3.53.4", "H2 2.4.240"));
    assertThat(Diagnosis.notices(reports))
        .map(notice -> notice.substring(0, notice.indexOf(';')))
        .containsExactly(
            "the SQL engines differ: H2 2.3.232 on host 3, and H2 2.4.240 on host 1",
            "the SQL engines differ: SQLite 3.51.3 on host 2, and SQLite 3.53.4 on hosts 1 and 3");
  }

  @Test
  void anotherProductAndAHostThatReportsNoneAreNoDifference() throws IOException {
    assertThat(
            Diagnosis.notices(
                List.of(host(1, "SQLite 3.53.4"), host(2, "SQLite 3.53.4", "H2 2.3.232"), host(3))))
        .isEmpty();
  }
}
