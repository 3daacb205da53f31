// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.control;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.MachineControl;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Shows a member the group's record shapes before it replays the log. The machine checks them when
 * it reaches their entry, but by then a changed binary has misread the commands before that entry,
 * and a database would keep the result.
 *
 * <p><b>Threads.</b> The loop's alone, except {@link #checkLog}.
 */
@NullMarked
public final class ShapeChecks implements GroupPart {
  private static final int READ_BYTES = 1 << 20;

  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final MachineControl.Settings settings;

  public ShapeChecks(
      GroupHandle group, GroupCore core, MemberQueries queries, MachineControl.Settings settings) {
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.settings = settings;
    queries.answer(MemberQueries.SHAPES, (from, shapes, reply) -> check(shapes));
  }

  /**
   * Throws if the log above {@code applied} has shapes that this binary conflicts with. Called by
   * the thread that starts the group.
   */
  public static void checkLog(
      HostContext context,
      long id,
      @Nullable MachineControl control,
      long applied,
      RecoveredLog log)
      throws IOException {
    MachineControl.Settings settings =
        control == null ? null : control.settingsControl().orElse(null);
    if (settings == null || !settings.hasShapes() || !hasLevel(log)) {
      return;
    }
    byte[] newest = null;
    try {
      for (long next = applied + 1; next <= log.lastIndex(); ) {
        List<Entry> entries =
            context.storage.read(id, new IndexRange(next, log.lastIndex()), READ_BYTES);
        if (entries.isEmpty()) {
          break;
        }
        for (Entry entry : entries) {
          if (entry.type() == EntryType.NORMAL && settings.carriesShapes(entry.data())) {
            newest = entry.data();
          }
        }
        next += entries.size();
      }
    } catch (CorruptDataException e) {
      // Repair fetches the entries again, and the machine checks them when it applies them.
    }
    if (newest != null) {
      settings.checkShapes(newest);
    }
  }

  private static boolean hasLevel(RecoveredLog log) {
    int level = log.snapshot().membership().featureLevel();
    for (Entry entry : log.configurations()) {
      level = Math.max(level, MembershipCodec.decode(entry.id(), entry.data()).featureLevel());
    }
    return level >= MemberQueries.FEATURE_LEVEL;
  }

  /** A new or wiped member rejects the first append. The shapes then precede the second one. */
  @Override
  public void onMessage(Message message) {
    if (message instanceof AppendEntriesResponse response && response.rejected()) {
      byte[] shapes = settings.recordedShapes();
      if (shapes != null) {
        // Shapes are recorded only at the level that this message needs.
        queries.notify(message.route().from(), MemberQueries.SHAPES, shapes);
      }
    }
  }

  /** Makes a member stop itself if it conflicts with these shapes. */
  void send(long id, byte[] shapes) {
    Status status = core.status();
    Member member = status.membership().member(id);
    if (id == status.self().id()) {
      check(shapes);
    } else if (member != null) {
      queries.notify(member.memberId(), MemberQueries.SHAPES, shapes);
    }
  }

  private void check(byte[] shapes) {
    try {
      settings.checkShapes(shapes);
    } catch (IOException e) {
      group.health().fail("the state machine cannot run this group", e);
    }
  }
}
