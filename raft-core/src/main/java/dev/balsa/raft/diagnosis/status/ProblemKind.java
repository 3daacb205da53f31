// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** What a {@link Diagnosis} can find, most urgent first. Later releases may add kinds. */
@NullMarked
public enum ProblemKind {
  /** Replicas of one group belong to unrelated foundings. */
  TWO_FOUNDINGS(
      "%2$s: founded twice, probably by accident on %1$s",
      "Each side may acknowledge writes that the other never gets."),
  /** A replica still runs in a group that was recovered or moved elsewhere. */
  SUPERSEDED_REPLICA(
      "%2$s: an old copy still runs on %1$s",
      "What the old copy acknowledges is not in the real group."),
  /** Replicas that a recovery has left behind hold writes that the recovered group lacks. */
  TWO_HISTORIES(
      "%2$s: writes that the recovered group lacks are kept on %1$s",
      "They may have been acknowledged, and are not served. Keep all directories."),
  /** Some hosts run the service with shards, and others still run it as one group. */
  MIXED_PROGRAMS(
      "the program for one group still runs on %1$s, and the sharded one on other hosts",
      "Hosts with the sharded program may not serve. Nothing is lost."),
  /** No host that has answered has ever had a leader, so all wait for the order to found. */
  NOT_FOUNDED(
      "%2$s: no leader has ever run on the directories of %1$s",
      "Requests fail. Founding a cluster that exists elsewhere would serve the wrong data."),
  /** Too few voters run, reach each other, or can write. */
  NO_QUORUM("%2$s: no quorum without %1$s", "Requests fail. Nothing is lost yet."),
  /** A power cut has left a write incomplete, and an absent voter may have it intact. */
  TORN_WRITE(
      "%2$s: an incomplete last write cannot be fetched or dropped without %1$s",
      "Requests fail. Nothing is lost yet."),
  /** Too few voters have their data, because hosts have started on empty directories. */
  EMPTIED_HOSTS(
      "%2$s: no quorum, because the data is missing on %1$s",
      "Requests fail. The latest writes may be only in the missing directories."),
  /** Voters run on older copies, and lack writes that another replica has committed. */
  STALE_DIRECTORY(
      "%2$s: committed writes are missing on %1$s",
      "Acknowledged writes are not served. Keep all directories."),
  /** No host of a shard has its data. */
  SHARD_LOST("%2$s: no data on %1$s", "Requests fail, and all data of the shard is at risk."),
  /** No replica can apply an entry. */
  GROUP_HALTED("%2$s: halted on %1$s", "Requests fail. Nothing is lost."),
  /** Every replica has been inside one command or query for a minute, or its database fails. */
  GROUP_BLOCKED("%2$s: the state machine is blocked on %1$s", "Requests fail. Nothing is lost."),
  /** A repair cannot get what it needs, although the hosts run. */
  REPAIR_BLOCKED("%2$s: a repair is blocked on %1$s", "These replicas do not serve."),
  /** A host has no disk space. */
  DISK_FULL("%2$s: the disk is full on %1$s", "Writes fail if a majority has no space."),
  /** Log writes stall, snapshots fail, or a database has to reopen. */
  DISK_FAILING("%2$s: storage is failing on %1$s", "These replicas fall behind."),
  /** A replica cannot apply an entry that another has applied. */
  REPLICA_HALTED("%2$s: a replica is halted on %1$s", "These replicas do not serve."),
  /** A replica has failed, was stopped, or cannot start. */
  REPLICA_FAILED("%2$s: a replica does not run on %1$s", "These replicas neither serve nor vote."),
  /** A host runs, but its peers or the caller cannot reach it. */
  HOST_UNREACHABLE("connections fail to or from %1$s", "Groups may lack a quorum."),
  /** A member runs, but its event loop is blocked, or the leader's entries do not reach it. */
  NOT_REPLICATING("%2$s: replication has stopped on %1$s", "Another failure may cost a quorum."),
  /** A move waits for a host that is down, or a drain has no target. */
  MOVE_STUCK("%2$s: a move waits for %1$s", "The shard cannot be moved or resized."),
  /** A host does not answer, and its groups have a quorum without it. */
  HOST_DOWN("no answer from %1$s", "Another failure may cost a quorum."),
  /** A state check has found a difference. */
  REPLICAS_DIFFER(
      "%2$s: the state differs on %1$s",
      "An odd member takes no calls. Without a majority, answers depend on the replica."),
  /** The codec of a state fails, so that the state can be neither stored nor compared. */
  STATE_UNENCODABLE(
      "%2$s: the state cannot be encoded on %1$s",
      "Snapshots, backups and state checks fail, and the log grows. Nothing is lost."),
  /** A state machine is far behind its log, or blocked. */
  APPLY_STALLED("%2$s: the state machine is behind on %1$s", "Requests there time out."),
  /** A group refuses new sessions or keys, of all callers or of one. */
  SESSION_TABLE_FULL("%2$s: the session table is full", "New sessions or keys are refused."),
  /** A shard has refused a raise of the application version. */
  MIGRATION_REFUSED("%2$s: a migration was refused", "The shard stays at its old version."),
  /** A host runs, but has not been added. */
  NOT_ADMITTED("%2$s: no membership yet for %1$s", "The host serves nothing."),
  /** A host still runs after its removal. */
  MEMBER_REMOVED("%2$s: still running after the removal on %1$s", "Its clients are refused."),
  /** A host stores a replica that the catalog does not expect. */
  UNEXPECTED_REPLICA(
      "%2$s: an unexpected replica is kept on %1$s", "It may hold writes that the shard lacks."),
  /** A group could have three voters, or those that it had before a recovery, and has fewer. */
  TOO_FEW_REPLICAS("%2$s: too few voters, only %1$s", "One lost disk may lose writes."),
  /** A copy of a shard has never served, and has not advanced for five minutes. */
  COPY_STALLED(
      "%2$s: a copy to %1$s has not advanced", "The new shard does not serve. Nothing is lost."),
  /** A group has the voters that it needs, and is electing a leader. */
  NO_LEADER("%2$s: no leader is known on %1$s", "Requests wait."),
  /** A replica is getting its data from its peers. */
  REPAIRING("%2$s: a repair is in progress on %1$s", "The group has one copy fewer."),
  /** A shard is being created as a copy of another. */
  COPYING(
      "%2$s: a copy to %1$s is under way", "The new shard does not serve yet. Nothing is lost.");

  /** How urgent a problem is. */
  public enum Severity {
    /** A group does not serve, or acknowledged writes are in danger. */
    CRITICAL,
    /** It needs an operator. */
    WARNING,
    /** It ends by itself. */
    NOTICE
  }

  /** Formats the hosts and the groups. */
  final String sentence;

  final String risk;

  ProblemKind(String sentence, String risk) {
    this.sentence = sentence;
    this.risk = risk;
  }

  /** How urgent it is. */
  public Severity severity() {
    if (compareTo(DISK_FULL) < 0) {
      return Severity.CRITICAL;
    }
    return compareTo(NO_LEADER) < 0 ? Severity.WARNING : Severity.NOTICE;
  }

  /** The stable name, such as {@code no-quorum}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
