// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Topics;
import dev.balsa.raft.node.control.MemberQueries;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.TypedControl;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks a group's members which migrations they have up to a version, and how their trial has ended,
 * and answers them.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class MigrationPolls {
  private static final int ANSWER_BYTES = Integer.BYTES + Long.BYTES;

  /** The question about the trial is the version and one more byte. */
  private static final int TRIAL_QUESTION_BYTES = Integer.BYTES + 1;

  public final MigrationControl migrations;
  private final TypedControl control;
  private final MemberQueries queries;
  private final long self;

  /** What a member's code has; see {@link MigrationControl#digest}. */
  public record Answer(int supportedVersion, long digest) {
    /** Null if the member has not answered. */
    public static @Nullable Answer of(Poll<byte[]> poll, long member) {
      byte[] bytes = poll.answers.get(member);
      if (bytes == null || bytes.length != ANSWER_BYTES) {
        return null;
      }
      ByteBuffer answer = ByteBuffer.wrap(bytes);
      return new Answer(answer.getInt(), answer.getLong());
    }

    /** Whether this member has other migrations than one with that digest. */
    public boolean differsFrom(long other) {
      boolean isHostWithoutShards =
          (digest == MigrationControl.NONE && isOfCatalog(other))
              || (other == MigrationControl.NONE && isOfCatalog(digest));
      return digest != other && !isHostWithoutShards;
    }

    private static boolean isOfCatalog(long digest) {
      return digest == MigrationControl.IN_SHARDS || digest == MigrationControl.NOT_IN_SHARDS;
    }
  }

  public MigrationPolls(HostContext context, MemberQueries queries, TypedControl control) {
    this.migrations = control.migrationControl();
    this.control = control;
    this.queries = queries;
    this.self = context.identity.member().id();
    migrations.observe(context.migrationPause::onRunning);
    queries.answer(
        Topics.MIGRATIONS,
        (from, version, reply) -> {
          if (version.length == Integer.BYTES) {
            reply.accept(answer(ByteBuffer.wrap(version).getInt()));
          } else if (version.length == TRIAL_QUESTION_BYTES) {
            reportTrial(ByteBuffer.wrap(version).getInt(), reply);
          }
        });
  }

  /** A poll that has only this member's answer so far, and must be closed. */
  public Poll<byte[]> open(int version) {
    byte[] question = ByteBuffer.allocate(Integer.BYTES).putInt(version).array();
    Poll<byte[]> poll = queries.open(Topics.MIGRATIONS, question);
    poll.record(self, answer(version));
    return poll;
  }

  /** As {@link #open}, for the {@link TrialReport} of each member. */
  public Poll<byte[]> openTrials(int version) {
    byte[] question = ByteBuffer.allocate(TRIAL_QUESTION_BYTES).putInt(version).array();
    Poll<byte[]> poll = queries.open(Topics.MIGRATIONS, question);
    reportTrial(version, answer -> poll.record(self, answer));
    return poll;
  }

  private void reportTrial(int version, Consumer<byte[]> reply) {
    TrialReport report = TrialReport.of(control, version);
    if (report != null) {
      reply.accept(report.encode());
    }
  }

  private byte[] answer(int version) {
    return ByteBuffer.allocate(ANSWER_BYTES)
        .putInt(control.supportedVersion())
        .putLong(migrations.digest(version))
        .array();
  }
}
