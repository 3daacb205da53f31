// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.service.control.CheckControl;
import dev.balsa.raft.service.control.CheckControl.Effects;
import dev.balsa.raft.spi.DirectoryState.Results;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps another build from rewriting the history of a machine on the heap. A clean stop stores a
 * hash of the results since the snapshot, and the replay of another build must give the same.
 *
 * <p>The same build is not checked, because a result that merely varies, such as an order, would
 * then forbid every restart.
 *
 * <p><b>Threads.</b> The one that starts the group, then its apply tasks.
 */
@NullMarked
public final class CleanStopHash {
  private final HostContext context;
  private final long group;
  private final long build;
  private final CheckControl machine;
  private final @Nullable Results stored;

  /** Makes a machine that has applied this index check its replay. */
  public CleanStopHash(
      HostContext context,
      long group,
      long founding,
      long build,
      CheckControl machine,
      long applied) {
    this.context = context;
    this.group = group;
    this.build = build;
    this.machine = machine;
    Results found =
        context.directory.state().results().stream()
            .filter(each -> each.group() == group && each.founding() == founding)
            .findFirst()
            .orElse(null);
    stored = found;
    String name = HexFormat.of().toHexDigits(build);
    if (found == null || found.build() == build || found.first() <= applied) {
      return;
    } else if (context.options.acceptRelease().equals(name)) {
      // Now, or a crash would refuse this build after it has answered, and advise the old one.
      context.directory.onResults(new Results(group, founding, build, 0, 0, 0));
      context.directory.storeResults();
    } else {
      machine.expect(
          new Effects(found.first(), found.last(), found.hash()),
          "this build replays the commands from index %s to %s with other results than the last build has given its clients. Start the last build again. Then let the new one change its rules only from a new application version on. If the new results are intended, or only reworded, start it once with --node.accept-release=%s. This member's data is kept (see docs/4-operate/runbook.md#another-build-replays-differently)"
              .formatted(found.first(), found.last(), name));
    }
  }

  /** The group has stopped without a failure, and its next start will begin after its snapshot. */
  public void onStop(Status last) {
    long founding = last.membership().founding().id();
    List<Effects> ranges = machine.effectsAfter(last.snapshotIndex());
    Effects all = ranges.isEmpty() ? null : ranges.get(0);
    // A stop in the middle of the replay knows less than the stored hash.
    if (all != null && !machine.isExpecting() && (stored == null || all.last() >= stored.last())) {
      context.directory.onResults(
          new Results(group, founding, build, all.first(), all.last(), all.hash()));
    }
  }
}
