// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.halting;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.SkipId;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a {@link SkipCall} while the replica is halted at an entry that may be skipped
 * automatically. Every member does, so the skip does not depend on who leads.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class AutomaticSkips {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final MemberQueries queries;
  private final NodeOptions options;
  private final Consumer<SkipId> onDelayed;
  private @Nullable SkipId entry;
  private @Nullable SkipCall call;

  /** 0 until a call for this entry has failed. */
  private long retryAt;

  AutomaticSkips(MemberQueries queries, NodeOptions options, Consumer<SkipId> onDelayed) {
    this.queries = queries;
    this.options = options;
    this.onDelayed = onDelayed;
  }

  /** Works toward the skip of this entry; null if there is none. */
  void advance(@Nullable SkipId wanted, Status status, long now) {
    if (!Objects.equals(wanted, entry)) {
      close();
      entry = wanted;
      retryAt = 0;
    }
    if (wanted == null || now < retryAt) {
      return;
    }
    if (call == null) {
      call = new SkipCall(wanted, Set.of(), /* isAutomatic= */ true, queries, options, now);
    }
    // The call asks the current members, and one that has left may have answered the command.
    boolean hasSameMembers = status.membership().id().index() < wanted.index();
    if (hasSameMembers) {
      call.advance(status, now);
    }
    String problem = hasSameMembers ? call.problem() : "the membership has changed since the entry";
    if (problem != null) {
      if (retryAt == 0) {
        LOG.warn(
            "group {}: cannot skip index {} automatically: {}",
            status.group(),
            wanted.index(),
            problem);
      }
      close();
      retryAt = now + options.electionTicks();
      onDelayed.accept(wanted);
    }
  }

  void close() {
    if (call != null) {
      call.close();
      call = null;
    }
  }
}
