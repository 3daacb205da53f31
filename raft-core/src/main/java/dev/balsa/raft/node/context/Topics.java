// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.message.MemberQuery;
import org.jspecify.annotations.NullMarked;

/**
 * The topics of {@link MemberQuery}. Their numbers are part of the peer protocol, so none may be
 * changed or reused. The payloads are in docs/6-internals/wire-format.md.
 */
@NullMarked
public final class Topics {
  // A part of the group answers these.
  public static final int SETTINGS = 1;
  public static final int STATE_CHECK = 2;
  public static final int SKIP = 3;
  public static final int STATE_SUPPLY = 4;
  public static final int SHAPES = 12;
  public static final int APPLIED = 20;
  public static final int APPLY_LAG = 21;
  public static final int REACH = 22;
  public static final int LEADER_FAULT = 23;
  public static final int PLACEMENT = 24;
  public static final int EFFECTS = 25;
  public static final int FACTS = 26;
  public static final int LOG_TAIL = 42;
  public static final int MIGRATIONS = 70;

  // The host takes these before a group sees them, also for groups that do not run.
  public static final int RECOVERY = 30;
  public static final int COMPARISON = 40;
  public static final int RESUMED = 41;
  public static final int FOUNDINGS = 43;

  private Topics() {}
}
