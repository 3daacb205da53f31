// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.RecoveryReport;
import dev.balsa.remote.proto.StoredReplica;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Recovers the only group, a shard or the catalog from a lost quorum. */
@NullMarked
@Command(
    name = "recover",
    description = {
      "Recover from a lost quorum. Writes may be lost.",
      "With shards, pass SHARD or --all. A service with one group needs neither."
    })
final class RecoverCommand extends PlacementCommands.OnShardOrCatalog {
  private static final String USAGE = "pass either SHARD, which can have --from, or --all";

  @Option(
      names = "--from",
      paramLabel = "HOST",
      description =
          "The replica to continue from; by default the furthest. A replica counts up to its first corrupt entry.")
  private long from;

  @Option(
      names = "--all",
      description = "Recover the catalog and every shard that has no quorum, with one plan.")
  private boolean isAll;

  @Override
  public Integer call() throws InterruptedException, IOException {
    if (isAll && (!name.isEmpty() || from != 0)) {
      throw new IllegalArgumentException(USAGE);
    }
    Calls calls = tool.connect(0);
    HostReport service = calls.survey().newest();
    if (isAll) {
      return new RecoverAll(calls, tool.terminal).run(this);
    } else if (service.getSharded() && name.isEmpty()) {
      throw new IllegalArgumentException("this service has shards; " + USAGE);
    }
    long id = name.isEmpty() ? service.getMainGroup() : group(calls.survey());
    RecoveryReport plan = plan(calls, id);
    CopyCheck.requireStopped(calls, plan.getUnreachableList());
    String what =
        (service.getSharded() ? subject() : "group " + id) + " from host " + plan.getSource();
    if (isConfirmed(
        table(plan),
        plan.getWarningsList(),
        "recovers " + what + ", and confirms that the unreachable hosts are stopped")) {
      calls.onAnyUntimed(stub -> stub.recover(plan));
      tool.terminal.done("recovered " + what + "; its voters are hosts " + plan.getVotersList());
      Plans.lossOfFaultySource(plan).ifPresent(tool.terminal::warn);
      tool.terminal.warn("run 'status' for the next step");
    }
    return 0;
  }

  private RecoveryReport plan(Calls calls, long id) throws InterruptedException {
    HostReport service = calls.survey().newest();
    long main = service.getMainGroup();
    // Otherwise the host would wait for the catalog until the timeout.
    if (service.getSharded()
        && id != main
        && !calls.survey().hasLeader(main)
        && ask(calls, main, 0, new TreeMap<>()) != null) {
      throw new AdminException(
          "recovering shard %s needs the catalog, which has no quorum; start its hosts, or run 'recover --all' or 'recover catalog' first"
              .formatted(id));
    }
    Map<Long, AdminException> refusals = new TreeMap<>();
    RecoveryReport plan = ask(calls, id, from, refusals);
    if (plan == null) {
      // A plan has no unknown outcome.
      throw new AdminException(
          String.valueOf(Objects.requireNonNull(refusals.get(id)).getMessage()));
    }
    return plan;
  }

  private static @Nullable RecoveryReport ask(
      Calls calls, long group, long source, Map<Long, AdminException> refusals)
      throws InterruptedException {
    return Plans.ask(
            calls,
            List.of(group),
            id -> stub -> stub.planRecovery(Tool.target(id, source)),
            refusals)
        .get(group);
  }

  private static Table table(RecoveryReport plan) {
    Table table = new Table("host", "becomes", "term", "last", "commit", "problem");
    for (StoredReplica each : plan.getReplicasList()) {
      table.add(
          each.getHost(),
          roleOf(plan, each.getHost()),
          each.getLastTerm(),
          each.getLastIndex(),
          each.getCommit(),
          each.getProblem());
    }
    for (long host : plan.getUnreachableList()) {
      table.add(host, roleOf(plan, host), null, null, null, "unreachable");
    }
    return table;
  }

  private static @Nullable String roleOf(RecoveryReport plan, long host) {
    if (plan.getVotersList().contains(host)) {
      return host == plan.getSource() ? "source" : "voter";
    }
    return plan.getLearnersList().contains(host) ? "learner" : null;
  }
}
