// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.parts;

import static dev.balsa.raft.model.GatedFeature.RECORDED_FACTS;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.Poll;
import dev.balsa.raft.node.context.Suspension;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import dev.balsa.raft.service.control.MachineFacts;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.polls.MemberPolls;
import dev.balsa.raft.service.polls.MigrationPolls;
import dev.balsa.raft.service.polls.TrialReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link RaftNode#raiseApplicationVersion}: catches up, polls the members, and
 * proposes.
 *
 * <p><b>Threads.</b> Each step is started by the one before.
 */
@NullMarked
final class VersionRaise {
  private final RunningNode<?> node;
  private final GroupHandle group;
  private final HostContext context;
  private final TypedControl control;
  private final int version;
  private final CompletableFuture<@Nullable Void> result;
  private final Poll<MemberPolls.Answer> poll;

  private final MigrationControl migrations;
  private final Poll<byte[]> digests;
  private final Poll<byte[]> trials;

  /** Why the raise cannot be proposed yet, with the code of its refusal. */
  private record Obstacle(String text, String code) {}

  VersionRaise(
      RunningNode<?> node,
      MigrationPolls polls,
      MemberPolls members,
      int version,
      CompletableFuture<@Nullable Void> result) {
    this.node = node;
    this.group = node.loop();
    this.context = node.context();
    this.control = members.control();
    this.version = version;
    this.result = result;
    int timeout = context.options.electionTicks();
    this.poll = members.open(node.clock().epochMillis()).schedule(0, 1, timeout);
    this.migrations = polls.migrations;
    this.digests = polls.open(version).schedule(0, 1, timeout);
    long patience = context.options.requestTimeout().dividedBy(context.options.tick());
    this.trials = polls.openTrials(version).schedule(0, 1, patience);
  }

  void start() {
    var _ =
        result.whenComplete(
            (done, failure) -> {
              poll.close();
              digests.close();
              trials.close();
            });
    then(node.readIndex(), () -> check(0));
  }

  /** {@code ticks} counts from the first check. */
  private void check(long ticks) {
    Status status = node.status();
    Map<Long, TrialReport> reports = trialReports(status.membership());
    Obstacle obstacle = obstacle(status, reports);
    Obstacle failedTrial = obstacle == null ? failedTrial(reports) : null;
    boolean awaitsTrials = awaitsTrials(status.membership(), reports, ticks);
    if (control.version() >= version) {
      result.complete(null);
    } else if (failedTrial != null) {
      refuse(failedTrial);
    } else if (obstacle == null && !awaitsTrials) {
      recordRelease(status);
    } else if (obstacle != null
        && poll.isOverdue(ticks)
        && !(awaitsTrials && obstacle.code.equals(RefusedException.MIGRATIONS_DIFFER))) {
      refuse(obstacle);
    } else {
      group.post(() -> ask(status.membership(), ticks));
      then(node.afterInternal(context.options.tick()), () -> check(ticks + 1));
    }
  }

  private void ask(Membership members, long ticks) {
    if (digests != null) {
      digests.ask(members, ticks);
    }
    if (trials != null) {
      members.members().forEach(member -> trials.ask(member.memberId()));
    }
    poll.ask(members, ticks);
  }

  private Map<Long, TrialReport> trialReports(Membership members) {
    Map<Long, TrialReport> reports = new TreeMap<>();
    for (Member member : members.members()) {
      TrialReport report = TrialReport.decode(trials.answers.get(member.id()));
      if (report != null) {
        reports.put(member.id(), report);
      }
    }
    return reports;
  }

  /**
   * A host reports once its shards have started. One that takes too long does not prevent the
   * raise, because each shard polls its own replicas before it migrates.
   */
  private boolean awaitsTrials(Membership members, Map<Long, TrialReport> reports, long ticks) {
    return !trials.isOverdue(ticks) && reports.size() < members.members().size();
  }

  /** In the log, such a migration would halt the group. */
  private @Nullable Obstacle failedTrial(Map<Long, TrialReport> reports) {
    Map<Long, String> failures = new TreeMap<>();
    reports.forEach((member, report) -> failures.put(member, report.failure()));
    // This member has caught up, so its schema is the real one even if the group is empty.
    String own = migrations.trialFailure(version);
    if (own != null) {
      failures.put(node.self().id(), own);
    }
    return failures.entrySet().stream()
        .filter(failure -> !failure.getValue().isEmpty())
        .map(
            failure ->
                new Obstacle(
                    "its trial has failed on member %s: %s. Nothing has changed; deploy a corrected migration, and raise again"
                        .formatted(MemberId.text(failure.getKey()), failure.getValue()),
                    RefusedException.MIGRATION_REFUSED))
        .findFirst()
        .orElse(null);
  }

  /** A member that cannot run the version would stop at the entry. */
  private @Nullable Obstacle obstacle(Status status, Map<Long, TrialReport> reports) {
    Membership members = status.membership();
    if (members.id().index() > status.hardState().commit()) {
      return new Obstacle("a membership change is in progress; try again", "");
    }
    long expected = expectedDigest(members, reports);
    // Hosts can have different kinds of shards, so only those that they share can be compared.
    boolean comparesShards =
        expected == MigrationControl.IN_SHARDS && reports.size() == members.members().size();
    List<String> problems = new ArrayList<>();
    String code = "";
    for (Member member : members.members()) {
      String name = "member " + MemberId.text(member.id());
      MemberPolls.Answer answer = poll.answers.get(member.id());
      MigrationPolls.Answer stated = statedBy(member);
      if (answer != null && answer.supportedVersion() < version) {
        problems.add(name + " supports only version " + answer.supportedVersion());
        code = RefusedException.UNSUPPORTED_VERSION;
      } else if (answer == null || stated == null) {
        problems.add(name + " does not answer");
      } else if (comparesShards ? lacksMigrations(member, reports) : stated.differsFrom(expected)) {
        String what = control.runsPreviousRelease() ? "another build, or " : "";
        problems.add(name + " has " + what + "other migrations or schema steps");
        code = code.isEmpty() ? RefusedException.MIGRATIONS_DIFFER : code;
      }
    }
    return problems.isEmpty()
        ? null
        : new Obstacle(
            String.join(", ", problems) + "; upgrade and start, or remove, each of them", code);
  }

  private static boolean lacksMigrations(Member member, Map<Long, TrialReport> reports) {
    TrialReport own = Objects.requireNonNull(reports.get(member.id()));
    return reports.values().stream().anyMatch(own::lacksMigrationsOf);
  }

  private MigrationPolls.@Nullable Answer statedBy(Member member) {
    return MigrationPolls.Answer.of(digests, member.id());
  }

  /** This member's; for a catalog, that of a host whose shards have migrations. */
  private long expectedDigest(Membership members, Map<Long, TrialReport> reports) {
    // A digest can be from before the host had started its shards.
    boolean isInShards =
        reports.values().stream().anyMatch(report -> report.shards().containsValue(true))
            || members.members().stream()
                .map(this::statedBy)
                .anyMatch(
                    stated -> stated != null && stated.digest() == MigrationControl.IN_SHARDS);
    if (isInShards) {
      return MigrationControl.IN_SHARDS;
    }
    return migrations.digest(version);
  }

  /** First, because a command can follow the raise at once. All members have stated its hash. */
  private void recordRelease(Status status) {
    MachineFacts recorded =
        control
            .facts()
            .filter(facts -> facts.state(status.last().index()) != MachineFacts.State.MISSING)
            .filter(facts -> RECORDED_FACTS.isOn(status.membership().featureLevel()))
            .orElse(null);
    byte[] entry = recorded == null ? null : recorded.entryBeforeRaise(version);
    if (entry == null) {
      propose();
    } else {
      then(node.proposeChecked(CheckedEntry.of(entry)), this::propose);
    }
  }

  private void propose() {
    long refusals = migrations.refusals();
    byte[] entry = control.versionEntry(version);
    if (!migrations.isMigration(entry)) {
      then(node.proposeChecked(CheckedEntry.of(entry)), () -> result.complete(null));
    } else {
      var _ =
          node.proposeChecked(CheckedEntry.of(entry))
              .whenComplete((applied, failure) -> conclude(refusals, failure));
    }
  }

  /** A migration may outlast its proposal's timeout, so the machine's state gives the outcome. */
  private void conclude(long refusals, @Nullable Throwable failure) {
    String reason = migrations.refusals() == refusals ? null : migrations.refusal();
    Suspension.Halt halt = group.health().suspension().halt();
    if (control.version() >= version) {
      result.complete(null);
    } else if (reason != null || failure == null) {
      String why = reason == null ? "another raise was refused meanwhile; try again" : reason;
      refuse(new Obstacle(why, RefusedException.MIGRATION_REFUSED));
    } else if (halt != null && RaftException.from(failure).mayHaveEffect()) {
      result.completeExceptionally(
          new OutcomeUnknownException(
              "the group is halted at index %s (%s); skip that entry, which refuses a failed migration: %s"
                  .formatted(
                      halt.entry().index(), halt.entry().command(), halt.reason().getMessage())));
    } else if (RaftException.from(failure).mayHaveEffect() && context.migrationPause.isActive()) {
      var _ =
          node.afterInternal(context.options.tick())
              .whenComplete(
                  (none, stopped) -> {
                    if (stopped == null) {
                      conclude(refusals, failure);
                    } else {
                      result.completeExceptionally(failure);
                    }
                  });
    } else {
      result.completeExceptionally(failure);
    }
  }

  private void refuse(Obstacle obstacle) {
    String detail = "cannot raise the application version to " + version + ": " + obstacle.text;
    result.completeExceptionally(
        new RefusedException(
            new Refusal(Refusal.Reason.INVALID_CHANGE, node.status().leader(), detail),
            obstacle.code));
  }

  private void then(CompletableFuture<?> step, Runnable next) {
    var _ =
        step.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                next.run();
              } else {
                result.completeExceptionally(failure);
              }
            });
  }
}
