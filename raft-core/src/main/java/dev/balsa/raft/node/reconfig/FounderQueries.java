// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * A founder's side of {@link NewGroupCheck}. The repaired host may not know every founder, and its
 * lost directory may have committed entries with one that it does not know. So this founder lets
 * its core answer only after all other founders have reported an empty log too.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class FounderQueries implements GroupPart {
  /** The reports that are collected for one directory of a repaired host. */
  private static final class Round {
    final Replacement query;
    final Set<Long> awaited = new TreeSet<>();
    long highestTerm;

    Round(Replacement query) {
      this.query = query;
    }
  }

  private final HostContext context;
  private final GroupCore core;

  /** By the id of the founder that asks. */
  private final Map<Long, Round> rounds = new TreeMap<>();

  public FounderQueries(HostContext context, GroupCore core) {
    this.context = context;
    this.core = core;
  }

  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof Replacement replacement) || replacement.replaces() == 0) {
      return false;
    }
    if (replacement.kind() == Replacement.Kind.QUERY) {
      onQuery(replacement);
      return true;
    }
    if (replacement.kind() == Replacement.Kind.EMPTY) {
      rounds.values().forEach(round -> onEmpty(round, replacement));
    }
    return false;
  }

  private void onQuery(Replacement query) {
    Status status = core.status();
    if (status.last().index() > 0 || !status.membership().contains(query.from())) {
      return;
    }
    Round round = rounds.get(query.from());
    if (round == null || round.query.replaces() != query.replaces()) {
      round = new Round(query);
      for (Member founder : status.membership().members()) {
        if (founder.id() != status.self().id() && founder.id() != query.from()) {
          round.awaited.add(founder.id());
        }
      }
      rounds.put(query.from(), round);
    }
    for (long founder : round.awaited) {
      Route route = new Route(status.self(), new MemberId(founder, 0));
      context.transport.send(
          status.group(), new Replacement(route, 0, Replacement.Kind.QUERY, query.replaces()));
      context.transport.flush();
    }
    maybeAnswer(round);
  }

  private void onEmpty(Round round, Replacement report) {
    // A report for an earlier directory says nothing about what that directory did afterwards.
    if (report.replaces() == round.query.replaces() && round.awaited.remove(report.from())) {
      round.highestTerm = Math.max(round.highestTerm, report.term());
      maybeAnswer(round);
    }
  }

  private void maybeAnswer(Round round) {
    // The answer has this member's term, which must cover every vote of the lost directory.
    if (round.awaited.isEmpty() && core.status().hardState().term() >= round.highestTerm) {
      core.step(round.query);
    }
  }
}
