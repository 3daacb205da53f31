// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.health.ApplyProgress;
import dev.balsa.raft.health.FollowerFault;
import dev.balsa.raft.health.StorageFault;
import dev.balsa.raft.release.ReleaseId;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * One kind of fact that a replica can report beside its problems, with the type of its value. The
 * names and texts are the format in which hosts and {@code balsa-admin} exchange the facts, also
 * between releases, and only this class knows them. A value that cannot be read counts as absent.
 *
 * @param <T> the type of the value
 */
@NullMarked
record Evidence<T>(String name, Function<T, String> writer, Function<String, Optional<T>> reader) {
  /** Beside {@link ProblemKind#REPLICA_FAILED}: the group runs another release. */
  static final Evidence<Boolean> WRONG_BUILD = flag("wrong-build");

  /** The group's version, and the release that runs it here. */
  static final Evidence<RunningRelease> RELEASE =
      new Evidence<>("release", each -> each.version() + " " + each.id(), Evidence::readRelease);

  /** The supported version, if it is above the group's. */
  static final Evidence<Long> RAISE_PENDING = number("raise-pending", 9);

  /** The group's version, if this build has no code for it. */
  static final Evidence<Long> NO_CODE = number("no-code-for-version", 9);

  /** What the host has noticed about its clients' calls. Only its main group reports them. */
  static final Evidence<List<String>> CALL_NOTICES =
      new Evidence<>(
          "call-notices",
          lines -> String.join("\n", lines),
          text -> Optional.of(text.lines().toList()));

  /** Its event loop has not run for several election timeouts. */
  static final Evidence<Boolean> LOOP_BLOCKED = flag("loop-blocked");

  /** The snapshot that it fetches does not arrive. */
  static final Evidence<Boolean> FETCH_STALLED = flag("fetch-stalled");

  /** Beside {@link ProblemKind#APPLY_STALLED}: whether the state machine is slow or blocked. */
  static final Evidence<ApplyProgress> PROGRESS =
      constant("apply-progress", ApplyProgress.values());

  /** It has asked for another member's state, and has gone on with its own. */
  static final Evidence<Boolean> GAVE_UP = flag("restore-given-up");

  /** It is a shard's replica that has waited too long for its placement to be confirmed. */
  static final Evidence<Boolean> UNCONFIRMED = flag("placement-unconfirmed");

  /** By how many seconds the group's time is ahead of this voter's clock. */
  static final Evidence<Long> TIME_LEAD = number("time-lead-seconds", 18);

  /** Beside {@link ProblemKind#STATE_UNENCODABLE}: a higher feature level helps. */
  static final Evidence<Boolean> NEEDS_LEVEL = flag("state-needs-level");

  /** Beside {@link ProblemKind#STATE_UNENCODABLE}: a higher application version can store it. */
  static final Evidence<Boolean> NEEDS_VERSION = flag("needs-version");

  /** Beside {@link ProblemKind#REPAIR_BLOCKED}: whether it cannot apply a corrupt entry. */
  static final Evidence<Boolean> NEEDS_ENTRY =
      new Evidence<>(
          "repair-needs-entry", String::valueOf, text -> Optional.of(Boolean.parseBoolean(text)));

  /** It is withdrawn in a directory that stays in use, so it can be a recovery's source. */
  static final Evidence<Boolean> WITHDRAWN = flag("withdrawn-alone");

  /** Beside a repair: its entries may be those of a write that a power cut has torn. */
  static final Evidence<Boolean> TORN = flag("repair-is-torn");

  /** Beside {@link ProblemKind#SESSION_TABLE_FULL}: the number of sessions to allow. */
  static final Evidence<Long> MAX_SESSIONS = number("advised-max-sessions", 18);

  /** Beside {@link ProblemKind#SESSION_TABLE_FULL}: the size to allow, in MiB. */
  static final Evidence<Long> MAX_MEBIBYTES = number("advised-max-mebibytes", 18);

  /** For operators: when this leader will replace its silent voters, or why it cannot. */
  static final Evidence<String> OUTLOOK = text("replacement");

  /** For operators: how much disk space is free, and how much the replica can need. */
  static final Evidence<String> LOW_SPACE = text("disk-space-low");

  /** Another program reads its database, and so keeps the database's WAL from restarting. */
  static final Evidence<Boolean> FOREIGN_READER = flag("foreign-reader");

  /** Beside {@link ProblemKind#DISK_FAILING}: what fails. */
  static final Evidence<StorageFault.Step> FAILING_STEP =
      constant("storage-fault", StorageFault.Step.values());

  /** That step fails because the database's disk is full. */
  static final Evidence<Boolean> NO_SPACE = flag("database-disk-full");

  /** What this leader has found wrong with a follower. */
  static Evidence<FollowerFault> follower(long id) {
    return constant("follower-" + id, FollowerFault.values());
  }

  /** This leader compacts its log faster than a member catches up. */
  static Evidence<Boolean> outrun(long id) {
    return flag("outrun-member-" + id);
  }

  private static Evidence<Boolean> flag(String name) {
    return new Evidence<>(name, isSet -> "", text -> Optional.of(true));
  }

  private static Evidence<String> text(String name) {
    return new Evidence<>(name, text -> text, Optional::of);
  }

  private static Evidence<Long> number(String name, int maxDigits) {
    String digits = "\\d{1," + maxDigits + "}";
    return new Evidence<>(
        name,
        String::valueOf,
        text -> Optional.of(text).filter(it -> it.matches(digits)).map(Long::valueOf));
  }

  private static <E extends Enum<E>> Evidence<E> constant(String name, E[] all) {
    return new Evidence<>(
        name,
        Enum::name,
        text -> Stream.of(all).filter(each -> each.name().equals(text)).findAny());
  }

  private static Optional<RunningRelease> readRelease(String text) {
    String[] parts = text.split(" ", 2);
    return parts.length == 2 && parts[0].matches("\\d{1,9}")
        ? Optional.of(new RunningRelease(Integer.parseInt(parts[0]), ReleaseId.parse(parts[1])))
        : Optional.empty();
  }
}
