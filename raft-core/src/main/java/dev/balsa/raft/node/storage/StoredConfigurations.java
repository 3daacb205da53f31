// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Decodes the configurations in a group's stored log. */
@NullMarked
public final class StoredConfigurations {
  private StoredConfigurations() {}

  /** The snapshot's configuration, and then those of the entries after it, in log order. */
  public static List<Membership> of(RecoveredLog log) {
    List<Membership> all = new ArrayList<>(List.of(log.snapshot().membership()));
    for (Entry entry : log.configurations()) {
      if (entry.index() > log.snapshot().index()) {
        all.add(MembershipCodec.decode(entry.id(), entry.data()));
      }
    }
    return all;
  }
}
