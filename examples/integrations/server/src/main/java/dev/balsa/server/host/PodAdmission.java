// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.util.HostNames;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds new pods to the cluster. Only a member can change the membership, so the leader of the only
 * group, or of the catalog, looks for pods that have joined and wait. It never removes one, and
 * never admits an id twice.
 *
 * <p><b>Threads.</b> One of its own, because lookups and questions block; none without pods.
 */
@NullMarked
public final class PodAdmission implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PodAdmission.class);
  private static final long INTERVAL_SECONDS = 2;

  private final Transport transport;
  private final RaftNode<?> main;
  private final @Nullable Shards<?, ?, ?> shards;
  private final HostNames names = HostNames.system(System::nanoTime);
  private final Set<Long> voters = new HashSet<>();
  private final Map<Long, String> lastProblems = new HashMap<>();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(PodAdmission::daemon);

  /** {@code main} is the only group, or the catalog of {@code shards}. */
  public PodAdmission(HostFactory host, RaftNode<?> main, @Nullable Shards<?, ?, ?> shards) {
    this.transport = host.transport;
    this.main = main;
    this.shards = shards;
    Pod self = host.pod;
    if (self != null) {
      var _ = timer.scheduleWithFixedDelay(() -> scan(self), 0, INTERVAL_SECONDS, TimeUnit.SECONDS);
    }
  }

  private void scan(Pod self) {
    Membership members = main.status().membership();
    // On followers too: a founder may be removed before any leader has recorded it.
    members.members().stream().map(Member::id).filter(members::isVoter).forEach(voters::add);
    int last =
        members.members().stream().mapToInt(each -> Pod.ordinalOf(each.id())).max().orElse(0);
    for (int pod = 0;
        pod <= last + Pod.LOOKAHEAD && RunningNode.of(main).servingTerm() != 0;
        pod++) {
      long id = self.id(pod);
      String address = self.address(pod);
      try {
        if (id == self.id()) {
          recordUsedIds();
        } else if (!members.contains(id) && isWaiting(self, address)) {
          admit(id, address);
          LOG.info("admitted the pod at {} as member {}", address, id);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      } catch (ExecutionException | RuntimeException e) {
        String problem = String.valueOf(e.getMessage());
        if (id != self.id() && !problem.equals(lastProblems.put(id, problem))) {
          LOG.warn(
              "cannot admit the pod at {} as member {}: {}. To use a removed pod again, add its id to balsa.pods.retired-ids and delete its volume",
              address,
              id,
              problem);
        }
      }
    }
  }

  private boolean isWaiting(Pod self, String address) {
    try {
      // Most of these pods do not exist, and the transport would warn of each unknown name.
      var _ =
          names.resolve(address.substring(0, address.lastIndexOf(':')).replaceAll("[\\[\\]]", ""));
      // A volume that is left from another cluster must not become a member that never answers.
      return transport.ask(address).clusterId() == transport.ask(self.address()).clusterId();
    } catch (IOException e) {
      return false;
    }
  }

  private Set<Long> usedIds(Membership members) {
    Set<Long> ids = UsedIds.of(members);
    ids.addAll(voters);
    return ids;
  }

  /** Covers the founders, and members that an operator or an earlier release has added. */
  private void recordUsedIds() throws ExecutionException, InterruptedException {
    Membership members = main.status().membership();
    MembershipChange change = UsedIds.record(members, usedIds(members));
    if (shards == null && !change.steps().isEmpty()) {
      main.changeMembership(change).get();
    }
  }

  private void admit(long id, String address) throws ExecutionException, InterruptedException {
    if (shards != null) {
      shards.addHost(id, address).get();
      return;
    }
    Membership members = main.status().membership();
    Set<Long> used = usedIds(members);
    // A removed pod runs until the set is scaled down. As a voter again, it would then be missing
    // from the quorum.
    if (!used.add(id)) {
      throw new IllegalStateException("that id was in use before");
    }
    Member learner = Member.of(id, address + UsedIds.line(used)).withAutoPromote();
    main.changeMembership(UsedIds.record(members, used).addLearner(learner)).get();
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "balsa-pods");
    thread.setDaemon(true);
    return thread;
  }
}
