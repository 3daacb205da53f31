// SPDX-License-Identifier: Apache-2.0
package dev.balsa.contract;

import dev.balsa.raft.service.Versioned;
import java.util.List;

/** What the tests read from a machine that applies {@link Visit}s. */
public interface VisitQueries extends Versioned {
  long visits(String user);

  List<String> online();

  String describeState();

  @Override
  default int supportedVersion() {
    return 2;
  }
}
