// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.RecoveryReport;
import dev.balsa.remote.proto.ShardReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** {@code recover --all}: one plan and one confirmation for all groups that lack a quorum. */
@NullMarked
final class RecoverAll {
  private static final long CATALOG = Shards.CATALOG_GROUP;

  private final Calls calls;
  private final Terminal terminal;
  private final Map<Long, RecoveryReport> plans =
      new TreeMap<>(
          Comparator.<Long, Boolean>comparing(id -> id != CATALOG).thenComparing(id -> id));

  /** The groups that need help and get none here, each with the reason. */
  private final Map<Long, AdminException> left = new TreeMap<>();

  RecoverAll(Calls calls, Terminal terminal) {
    this.calls = calls;
    this.terminal = terminal;
  }

  int run(PlacementCommands.Planned command) throws InterruptedException, IOException {
    HostReport service = calls.survey().newest();
    plan(Set.of(service.getMainGroup()), /* isPreview= */ false);
    boolean hasCatalog = plans.isEmpty() && left.isEmpty();
    if (service.getSharded() && left.isEmpty()) {
      plan(shardsWithoutLeader(hasCatalog), /* isPreview= */ !hasCatalog);
    }
    Set<Long> unreachable = new TreeSet<>();
    plans.values().forEach(plan -> unreachable.addAll(plan.getUnreachableList()));
    CopyCheck.requireStopped(calls, unreachable);
    if (plans.isEmpty()) {
      terminal.print(table("recover"));
      terminal.warn(left.isEmpty() ? "every group has a quorum" : "no group can be recovered");
    } else if (command.isConfirmed(
        table("recover"),
        warnings(service.getSharded() && !hasCatalog),
        "recovers %s groups, and confirms that the unreachable hosts %s are stopped"
            .formatted(plans.size(), unreachable))) {
      carryOut();
      terminal.print(table("recovered"));
    }
    if (left.values().stream().anyMatch(each -> each.isUnknown)) {
      terminal.warn("the outcome is unknown for some groups; repeat the command");
      return 3;
    }
    return left.isEmpty() || command.isDryRun ? 0 : 1;
  }

  private Set<Long> shardsWithoutLeader(boolean hasCatalog) throws InterruptedException {
    Survey survey = calls.survey();
    Set<Long> shards = new TreeSet<>();
    if (hasCatalog) {
      for (ShardReport shard : calls.placement().getShardsList()) {
        if (shard.getPhase().equals("LOST")) {
          left.put(shard.getId(), lost(shard));
        } else if (!shard.getPhase().equals("DELETING")) {
          shards.add(shard.getId());
        }
      }
    } else {
      shards.addAll(survey.replicas.keySet());
      for (Survey.Host host : survey.answered.values()) {
        shards.addAll(host.report().getShardProblemsMap().keySet());
      }
    }
    shards.removeIf(id -> id >= CATALOG || survey.hasLeader(id));
    return shards;
  }

  private static AdminException lost(ShardReport shard) {
    return new AdminException("it is LOST: " + shard.getProblem());
  }

  private void plan(Set<Long> groups, boolean isPreview) throws InterruptedException {
    Map<Long, AdminException> refusals = new TreeMap<>();
    plans.putAll(ask(groups, isPreview, refusals));
    refusals.forEach(this::leave);
  }

  /** Names no source: a plan with a named source may end a quorum. */
  private Map<Long, RecoveryReport> ask(
      Set<Long> groups, boolean isPreview, Map<Long, AdminException> refusals)
      throws InterruptedException {
    return Plans.ask(
        calls,
        groups,
        id ->
            stub ->
                isPreview
                    ? stub.previewRecovery(Tool.target(id, 0))
                    : stub.planRecovery(Tool.target(id, 0)),
        refusals);
  }

  /** Records why a group has no plan, unless it needs none. A plan has no unknown outcome. */
  private void leave(long group, AdminException refusal) {
    plans.remove(group);
    if (!Plans.hasQuorum(refusal)) {
      left.put(group, new AdminException(String.valueOf(refusal.getMessage())));
    }
  }

  private void carryOut() throws InterruptedException {
    RecoveryReport catalog = plans.get(CATALOG);
    if (catalog != null) {
      calls.onAnyUntimed(stub -> stub.recover(catalog));
      terminal.progress("catalog", "recovered");
      calls.refresh();
      replaceThePreviews();
    }
    Map<Long, RecoveryReport> shards = new TreeMap<>(plans);
    shards.remove(CATALOG);
    calls.forEach(
        shards.keySet(), id -> stub -> stub.recover(Objects.requireNonNull(shards.get(id))), left);
    plans.keySet().removeAll(left.keySet());
  }

  /** The catalog's placement completes each shard's plan. */
  private void replaceThePreviews() throws InterruptedException {
    Set<Long> previewed = new TreeSet<>(plans.keySet());
    previewed.remove(CATALOG);
    Map<Long, AdminException> refusals = new TreeMap<>();
    ask(previewed, /* isPreview= */ false, refusals)
        .forEach(
            (id, plan) -> {
              // The operator has accepted the losses of the preview, and no others.
              if (isCoveredBy(plan, plans.getOrDefault(id, RecoveryReport.getDefaultInstance()))) {
                plans.put(id, plan);
              } else {
                refusals.put(id, new AdminException("its plan has changed; repeat the command"));
              }
            });
    refusals.forEach(this::leave);
    for (long id : shardsWithoutLeader(/* hasCatalog= */ true)) {
      if (!previewed.contains(id) && !calls.survey().replicas.containsKey(id)) {
        left.putIfAbsent(id, new AdminException("no host that answers runs it; see 'status'"));
      }
    }
  }

  static boolean isCoveredBy(RecoveryReport plan, RecoveryReport confirmed) {
    return plan.getSource() == confirmed.getSource()
        && logs(plan).equals(logs(confirmed))
        && confirmed.getUnreachableList().containsAll(plan.getUnreachableList())
        && confirmed.getVotersList().containsAll(plan.getVotersList());
  }

  private static List<List<Long>> logs(RecoveryReport plan) {
    return plan.getReplicasList().stream()
        .filter(each -> each.getLastIndex() > 0)
        .map(
            each ->
                List.of(
                    each.getHost(), each.getFoundingId(), each.getLastTerm(), each.getLastIndex()))
        .toList();
  }

  private List<String> warnings(boolean lacksCatalog) {
    Map<String, List<String>> groups = new LinkedHashMap<>();
    for (RecoveryReport plan : plans.values()) {
      for (String warning : plan.getWarningsList()) {
        groups
            .computeIfAbsent(warning, any -> new ArrayList<>())
            .add(Syntax.groupName(plan.getGroup()));
      }
    }
    List<String> lines = new ArrayList<>();
    groups.forEach((warning, ids) -> lines.add("group " + String.join(",", ids) + ": " + warning));
    if (lacksCatalog) {
      lines.add("shards that no reachable host runs are listed once the catalog has a quorum");
    }
    return lines;
  }

  private Table table(String action) {
    Table table = new Table("group", "action", "source", "voters", "unreachable", "problem");
    for (RecoveryReport plan : plans.values()) {
      table.add(
          plan.getGroup(),
          action,
          plan.getSource(),
          List.copyOf(plan.getVotersList()),
          List.copyOf(plan.getUnreachableList()),
          Plans.lossOfFaultySource(plan).orElse(null));
    }
    left.forEach(
        (id, why) ->
            table.add(id, why.isUnknown ? "unknown" : "none", null, null, null, why.getMessage()));
    return table;
  }
}
