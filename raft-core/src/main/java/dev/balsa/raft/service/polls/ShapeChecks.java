// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.service.control.SettingsControl;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/**
 * Shows a member the group's record shapes before it receives the log. The machine checks them when
 * it reaches their entry, but by then a changed binary has misread the commands before that entry,
 * and a database would keep the result.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class ShapeChecks implements GroupPart {
  private final GroupHandle group;
  private final GroupCore core;
  private final MemberQueries queries;
  private final SettingsControl settings;

  public ShapeChecks(
      GroupHandle group, GroupCore core, MemberQueries queries, SettingsControl settings) {
    this.group = group;
    this.core = core;
    this.queries = queries;
    this.settings = settings;
    queries.answer(Topics.SHAPES, (from, shapes, reply) -> check(shapes));
  }

  /** A new or wiped member rejects the first append. The shapes then precede the second one. */
  @Override
  public void onMessage(Message message) {
    if (message instanceof AppendEntriesResponse response && response.rejected()) {
      byte[] shapes = settings.recordedShapes();
      if (shapes != null) {
        // Shapes are recorded only at the level that this message needs.
        queries.notify(message.route().from(), Topics.SHAPES, shapes);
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
      queries.notify(member.memberId(), Topics.SHAPES, shapes);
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
