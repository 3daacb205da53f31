// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Stream;

/** Hosts' reports as the admin tool receives them: encoded, and decoded again. */
public final class SentReports {
  private SentReports() {}

  public static List<HostReport> of(Stream<HostReport> reports) {
    return reports.map(SentReports::sent).toList();
  }

  private static HostReport sent(HostReport report) {
    try {
      return HostReport.decode(report.encode());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
