// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.reconfig;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Replacement;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.PeerDirectory;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a repaired host that was started with {@code join} vote in the first election of a new
 * group. Such a host abstains until a leader admits it, because its lost directory may have held
 * the group. If most founders are such hosts, there would never be a leader.
 *
 * <p>It does not know the founders. So when a candidate with an empty log asks for its vote, it
 * asks every host that it knows, and takes part once all have reported that they never held an
 * entry of the group. One of them must be a founder, which answers for all founders; see {@link
 * FounderQueries}. It never campaigns.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class NewGroupCheck implements GroupPart {

  private final HostContext context;
  private final PeerDirectory peers;
  private final GroupCore core;
  private final long group;
  private final Set<Long> empty = new TreeSet<>();

  /** The highest term that a host has reported; the lost directory may have voted in it. */
  private long highestTerm;

  /** The latest candidate, which this host may not know otherwise; 0 if none. */
  private long candidate;

  private boolean hasFounderReported;
  private boolean isNew;

  public NewGroupCheck(HostContext context, PeerDirectory peers, GroupCore core, long group) {
    this.context = context;
    this.peers = peers;
    this.core = core;
    this.group = group;
  }

  /**
   * Whether this host, which has no entry of the group, may say that it never had. Only a member of
   * another group may: {@code join} must keep emptied hosts from founding their cluster again.
   */
  public static boolean mayBeNew(HostContext context, PeerDirectory peers, long group) {
    return peers.isSelfBound()
        && context.directory.isTrusted()
        && !context.directory.state().formerGroups().contains(group);
  }

  @Override
  public boolean intercept(Message message) {
    if (isNew) {
      // A second vote in one term could elect a second leader.
      return message instanceof RequestVote && message.term() <= highestTerm;
    }
    if (message instanceof RequestVote vote && vote.lastLog().index() == 0 && isWaiting()) {
      candidate = vote.from();
      Set<Long> hosts = awaited();
      // It may have reported before it ran the group.
      hosts.add(candidate);
      hosts.forEach(this::ask);
    } else if (message instanceof Replacement report
        && report.kind() == Replacement.Kind.EMPTY
        && report.route().to().equals(context.identity.member())
        && isWaiting()) {
      onEmpty(report);
    }
    return false;
  }

  private boolean isWaiting() {
    if (!core.isAbstaining() || core.hasLostEntries()) {
      return false;
    }
    Status status = core.status();
    return status.membership().members().isEmpty()
        && status.last().index() == 0
        && mayBeNew(context, peers, group);
  }

  private Set<Long> awaited() {
    Set<Long> hosts = new TreeSet<>(peers.addresses().keySet());
    hosts.remove(context.identity.member().id());
    hosts.removeAll(empty);
    // A seed's list of contacts can name a host that has left the cluster since.
    hosts.removeIf(host -> !peers.isBound(host) && !isConnected(host));
    return hosts;
  }

  private boolean isConnected(long host) {
    return peers.reports().incarnation(host) != 0 && context.transport.isReachable(host);
  }

  private void ask(long host) {
    Route route = new Route(context.identity.member(), new MemberId(host, 0));
    // The incarnation asks for an answer also from a host that does not run the group.
    long incarnation = route.from().incarnation();
    context.transport.send(group, new Replacement(route, 0, Replacement.Kind.QUERY, incarnation));
    context.transport.flush();
  }

  private void onEmpty(Replacement report) {
    if (report.from() != candidate && !awaited().contains(report.from())) {
      return;
    }
    empty.add(report.from());
    // Only a founder's core answers without repeating the incarnation.
    hasFounderReported |= report.replaces() == 0;
    highestTerm = Math.max(highestTerm, report.term());
    // A majority is not enough: the lost directory may have committed with the host that is silent.
    if (hasFounderReported && awaited().isEmpty()) {
      isNew = true;
      // Without a configuration the core waits for no founder, and stops abstaining at once.
      core.startAsReplacement(true);
    }
  }
}
