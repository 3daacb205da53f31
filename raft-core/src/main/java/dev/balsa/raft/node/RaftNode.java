// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.spi.Report;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * One member of one Raft group, running: the face for the ordinary case of a {@code RaftHost} with
 * a single group.
 *
 * <p><b>Threads.</b> Safe for use by any thread. Futures are completed by the apply worker, never
 * by the loop; whatever hangs on them runs there and must not block, nor end the process, but for
 * {@link #terminated}. Calling {@code get} or {@code join} on an unfinished future of this node
 * from a thread that is needed to complete it (in a callback, the state machine, a listener, or on
 * the {@linkplain RaftNodeBuilder#loop loop's executor}) throws {@link IllegalStateException}. The
 * request itself goes on.
 *
 * @param <R> what applying a command results in
 */
public abstract sealed class RaftNode<R> implements AutoCloseable permits RunningNode {
  /** Only Balsa implements this class. */
  protected RaftNode() {}

  /** A builder of a node with threads of its own. */
  public static <R> RaftNodeBuilder<R> builder() {
    return new RaftNodeBuilder<>();
  }

  /** Who this member is. */
  public abstract MemberId self();

  /** The group's id. */
  public abstract long group();

  /**
   * The host that runs this group, for example to {@linkplain RaftHost#recover recover} it. If
   * {@link #builder} has started this node, the node owns its host: add no group to that host, and
   * close the node instead of it. For any thread.
   */
  public abstract RaftHost host();

  /**
   * Replicates a command: completes when it is committed and applied on this member, with what the
   * state machine stated as its result. On any member; one that does not lead sends it to the
   * leader.
   *
   * <p>Fails with {@link RefusedException} if the command definitely was not and will not be
   * applied, and with {@link OutcomeUnknownException} otherwise. The request timeout limits the
   * wait for a leader and a quorum. It does not run while the command waits for a slow state
   * machine, so the future can take much longer. For a deadline of your own, use {@link
   * CompletableFuture#orTimeout}, which does not stop the command.
   *
   * <p>For a typed state machine, use {@code dev.balsa.raft.service.TypedGroup}. This call and the
   * others that take bytes fail with {@code INVALID_COMMAND}, and propose nothing, if such a
   * machine could not decode them.
   *
   * @param command copied before this method returns, so the caller may reuse the array
   */
  public abstract CompletableFuture<R> propose(byte[] command);

  /**
   * As {@link #propose}, but takes ownership of the array instead of copying it.
   *
   * @param command must never be changed afterwards, not even once the future is complete: the same
   *     array is written to the log, cached and sent to other members
   */
  public abstract CompletableFuture<R> proposeNoCopy(byte[] command);

  /**
   * As {@link #propose}, for a command that this member decided on as the leader of {@code term}.
   * It is appended here in that term, or refused with {@code NOT_LEADER}: it is never forwarded or
   * kept for a later term. So if it is applied, then before every command of a later leader.
   *
   * @param term from {@link NodeListener#onLeaderReady} or {@link #readyTerm}; 0 is always refused
   * @throws IllegalArgumentException if {@code term} is negative
   */
  public abstract CompletableFuture<R> proposeAsLeader(long term, byte[] command);

  /**
   * The term in which this member leads and has applied everything that earlier leaders committed;
   * otherwise 0. It is set just before {@link NodeListener#onLeaderReady}, and is 0 as soon as the
   * member steps down or that callback throws. It is not a lease: another member may have been
   * elected already, so write with {@link #proposeAsLeader} and read with {@link #read}.
   */
  public abstract long readyTerm();

  /**
   * Completes when {@code delay} has passed on the host's {@link NanoClock}, for periodic jobs and
   * backoff that need no thread and are deterministic in the simulator. The apply worker completes
   * it between two batches, so a callback that is attached by then may read the state machine.
   *
   * <p>Fails with {@link RefusedException}: {@code STOPPED} when the group stops first, and {@code
   * OVERLOADED} if the group has {@code inboxCapacity} delays pending; Balsa's own timers and
   * retries do not count. Cancelling the future releases its place.
   *
   * @param delay not rounded to ticks; zero or less means as soon as possible
   */
  public abstract CompletableFuture<Void> after(Duration delay);

  /**
   * As {@link #propose}, and also returns the command's log index. A client that passes it to
   * {@link #readAtLeast} on any member reads its own write.
   */
  public abstract CompletableFuture<Indexed<R>> proposeIndexed(byte[] command);

  /**
   * Completes with an index when everything that was committed before the call has been applied
   * here: a read of the local state from then on is linearizable. Tries again until {@code
   * requestTimeout} is over; fails with {@link RefusedException}.
   */
  public abstract CompletableFuture<Long> readIndex();

  /**
   * A linearizable read: {@code query} runs on the apply worker, between two batches of commands,
   * with everything applied that was committed before the call. Fails as {@link #readIndex} does,
   * with {@code OVERLOADED} if too many slow queries wait, and with what {@code query} throws. If
   * the future is cancelled or completed before the query has begun, the query does not run. After
   * that, a query of a {@code JdbcMachine} or {@code RocksMachine} is stopped. It also fails, with
   * {@code QUERY_FAILED}, before it exhausts the heap or the disk, and at {@link
   * NodeOptions#maxQueryTime} or {@link NodeOptions#maxQueryRows}.
   *
   * @param query answers with something that does not change any more, an immutable value or a
   *     copy: the caller looks at it while further commands are applied
   */
  public abstract <T> CompletableFuture<T> read(Supplier<T> query);

  /**
   * A read that asks nobody: {@code query} runs as for {@link #read}, with what has been applied
   * here so far. So it works without a majority, and may be old: by as much as this member is
   * behind. It sees what this member's own proposals have done whose futures were complete before
   * the call. It is refused with {@code RESTORING} if the {@link #condition} shows that the state
   * may not be the group's.
   */
  public abstract <T> CompletableFuture<T> readLocally(Supplier<T> query);

  /**
   * As {@link #readLocally}, but waits until this member has applied {@code index}. With the index
   * from {@link #proposeIndexed} on any member, the query sees that write. It sends no message and
   * is not linearizable: it may miss later writes.
   *
   * <p>Refused with {@code TIMED_OUT} if the index is not applied here within the request timeout,
   * and with {@code RESTORING} during a {@linkplain #restoreFromLeader repair}. At most {@code
   * inboxCapacity} such reads wait on a host; they take no capacity from other requests.
   *
   * @param index a log index of this group; 0 does not wait
   * @throws IllegalArgumentException if the index is negative
   */
  public abstract <T> CompletableFuture<T> readAtLeast(long index, Supplier<T> query);

  /**
   * Waits until the answer to {@code query} meets {@code condition}, and completes with that
   * answer. It begins as {@link #read} does. Both functions then run again on the apply worker
   * after entries were applied, less often under load, so a state that soon passes may go unseen.
   * The mere passing of time does not run them, except at the timeout. An idle group may sleep
   * meanwhile.
   *
   * <p>Fails with what the functions throw, or with {@link RefusedException}: {@code TIMED_OUT}
   * with the code {@link RefusedException#CONDITION_NOT_MET} at the timeout, and for the reasons of
   * {@link #read} as soon as this member stops, halts or is withdrawn, or has had no leader for
   * {@code requestTimeout}. Then call again, here or on another member.
   *
   * <p>At most {@code inboxCapacity} such reads wait on a host; they take no capacity from other
   * requests. Cancelling the future releases its place.
   *
   * @param query as for {@link #read}; it may run many times, so keep it cheap
   * @param timeout from the call; with zero or less the condition is tested once. A last run of the
   *     query comes first, so under load slow queries of the host delay the timeout
   */
  public abstract <T> CompletableFuture<T> readWhen(
      Supplier<T> query, Predicate<? super T> condition, Duration timeout);

  /**
   * As {@link #readWhen(Supplier, Predicate, Duration)}, for many callers of one query. Those with
   * equal keys share each run of any one of their queries, and its answer.
   *
   * @param key immutable, and equal only for queries that always have the same answer
   */
  public abstract <T> CompletableFuture<T> readWhen(
      Object key, Supplier<T> query, Predicate<? super T> condition, Duration timeout);

  /**
   * As {@link #read}, but commands go on while the report runs. It sees the state at which {@code
   * query} has returned it, and its future completes on one of the host's report threads.
   *
   * <p>It is stopped as a query is, but by {@link NodeOptions#maxReportTime}. It is refused with
   * {@code OVERLOADED} if the host has 32 open reports, and with {@code RESTORING} if its database
   * is closed or replaced meanwhile. Both are retryable.
   */
  public abstract <T> CompletableFuture<T> report(Supplier<Report<T>> query);

  /**
   * Turns lease reads on or off for this group, or changes their length. With a valid lease, {@link
   * #read} and {@link #readIndex} need no round trip at the leader, and only the leader's answer at
   * a follower. Otherwise they use ReadIndex. <b>Their correctness then depends on clocks</b>, and
   * a failover takes {@link LeaseReads#successorWaitNanos} longer. The default is off.
   *
   * <p>Returns at once, and is safe at any time. Whenever this node leads, it replicates these
   * settings, so call it with the same value on every member. A node on which it was not called
   * keeps the group's settings, which {@link Membership#leaseReads} shows.
   */
  public abstract void setLeaseReads(LeaseReads settings);

  /**
   * Hands leadership to {@code target}, 0 for whichever member is furthest. Completes when this
   * member leads no more; fails with {@link RefusedException}, also if that does not come about
   * within an election timeout.
   */
  public abstract CompletableFuture<Void> transferLeadership(long target);

  /**
   * Changes who is a member. Completes when the change is committed, and certain, with the
   * configuration that came of it; one of several voters when the joint phase is over, unless that
   * is to be left explicitly.
   *
   * <p>Fails with {@link RefusedException} if nothing was or will be changed, and with {@link
   * OutcomeUnknownException} otherwise, as {@link #propose} does. Asked of the leader: any other
   * member refuses and names it; see {@link #requestMembershipChange}. Whoever tries again should
   * say which configuration is to be changed ({@link MembershipChange#expecting}), lest the change
   * be made twice.
   *
   * <p>Refused with {@code CHANGE_PENDING} while another call changes the members, their votes or
   * their priorities. Behind any other configuration entry, such as those that Balsa writes in a
   * new group, the call waits for up to the request timeout.
   *
   * <p>The leader first checks that members that answer it now form a quorum after the change; a
   * member whose address changes does not count. If the quorum needs voters that the change adds,
   * they are added as learners and promoted when they have caught up, all within this call. If one
   * of them makes no progress for the request timeout, or needs more than 60 timeouts, they are
   * removed again and the call is refused with {@code LEARNER_BEHIND}. If leadership is lost
   * meanwhile, the outcome is unknown and they may remain learners. Any other change without a
   * reachable quorum is refused with {@code INVALID_CHANGE}, and so is adding a member that this
   * leader has removed, unless its {@linkplain dev.balsa.raft.model.Member#bound incarnation} is
   * stated.
   */
  public abstract CompletableFuture<Membership> changeMembership(MembershipChange change);

  /**
   * As {@link #changeMembership}, but appends the change without checking who is reachable, and
   * cancels a change that is still being checked. <b>If the new voters do not reach a quorum, the
   * group stops serving until they do, and the change cannot be taken back.</b>
   */
  public abstract CompletableFuture<Membership> forceMembershipChange(MembershipChange change);

  /**
   * As {@link #changeMembership}, on any member: one that does not lead sends the change to the
   * leader, which checks it in the same way and makes it at most once. The call waits for an
   * election, and for as long as the leader reports that a staged change is in progress. When it
   * completes, this member's {@link #status} may not show the new configuration yet.
   *
   * <p>Refused with {@code NOT_A_MEMBER} unless this node is a voter or learner, with {@code
   * CHANGE_PENDING} while it forwards another change of members, and with {@code TOO_LARGE} over
   * 256 KiB. The outcome is unknown if the leader restarts, or is silent for the request timeout.
   */
  public abstract CompletableFuture<Membership> requestMembershipChange(MembershipChange change);

  /**
   * Orders this founder to elect the first leader of a new, restored or imported cluster, with the
   * votes of all founders. Call it once, on any one of them; with shards, on the catalog's node.
   * <b>Call it on an operator's order, never at every start:</b> members whose volumes are missing
   * look new. A cluster whose founders all have loopback addresses and no peer TLS needs no call.
   *
   * <p>The order takes effect {@link dev.balsa.raft.spi.Transport#maxRedialDelay} and one election
   * timeout after this member's start, at the earliest. It is not stored, and ends with the future,
   * also if that is cancelled. For any thread.
   *
   * @param timeout more than 0. After it, the future fails with {@link RefusedException} if nothing
   *     was founded, and with {@link OutcomeUnknownException} if a leader has not committed yet
   * @return true if this member has founded the cluster; false if it existed, or another founder
   *     was first
   */
  public abstract CompletableFuture<Boolean> found(Duration timeout);

  /**
   * Raises the group's {@linkplain Membership#featureLevel() feature level} to {@link
   * RaftHost#supportedFeatureLevel}. Call it on the leader when all members have been upgraded and
   * no rollback is planned: from then on members of an older release are refused. A new cluster
   * starts at the highest level that its founders support, and needs no call. A new group on
   * running hosts takes the level of their other groups. A group below level 8 rises to it without
   * a call.
   *
   * <p>Completes with the committed configuration, also if it had that level already. Refused with
   * {@code INVALID_CHANGE}, naming the members, unless every voter and learner answers within an
   * election timeout and supports the level, and has the same release, SQL engine and time zone
   * where those matter. A SQL group outside strict mode is {@linkplain #checkState checked} first,
   * and refused with an odd member. Otherwise it fails as {@link #changeMembership} does. Safe to
   * repeat.
   */
  public abstract CompletableFuture<Membership> raiseFeatureLevel();

  /**
   * As {@link #raiseFeatureLevel}, but only to this level; a group at or above it stays as it is. A
   * program that raises the level by itself should name it, or an upgrade of the library would
   * raise it further and end the rollback.
   *
   * @throws IllegalArgumentException unless it is 1 to {@link RaftHost#supportedFeatureLevel}
   */
  public abstract CompletableFuture<Membership> raiseFeatureLevelTo(int level);

  /**
   * The version of the user's service that the group uses, as applied on this member. It starts at
   * 1 and never falls. See {@code dev.balsa.raft.service.Versioned}.
   */
  public abstract int applicationVersion();

  /**
   * Raises the {@linkplain #applicationVersion application version}, from any member. Call it when
   * all members run the new code and no rollback is planned: older code cannot run the group
   * afterwards.
   *
   * <p>Refused with {@code INVALID_CHANGE}, naming the members, unless every voter and learner
   * answers within an election timeout and supports the version. It needs a typed state machine.
   * Otherwise it fails as {@link #propose} does. Safe to repeat; a version below the current one is
   * refused.
   *
   * <p>The raise runs the machine's migrations, and the call waits for them beyond the request
   * timeout. They can refuse it with the codes {@link RefusedException#MIGRATION_REFUSED} and
   * {@link RefusedException#MIGRATIONS_DIFFER}.
   */
  public abstract CompletableFuture<Void> raiseApplicationVersion(int version);

  /**
   * Compares the replicas, from any member: each hashes its state and sessions at one log index, in
   * the background. Completes when all have a result or are given up, which takes as long as
   * hashing the state does. The result also updates {@link #oddMembers} on all members. No replica
   * is changed or replaced.
   *
   * <p>Refused with {@code INVALID_CHANGE} without a typed state machine. Otherwise it fails as
   * {@link #propose} does. Safe to repeat. A call during a check waits for the next one.
   */
  public abstract CompletableFuture<StateCheck> checkState();

  /**
   * The ids of the members whose replicas a {@linkplain #checkState state check} has found to
   * differ from a majority. The list is replicated, and this is as applied here. A member stays in
   * it until a later check finds it equal, or it is removed.
   */
  public abstract List<Long> oddMembers();

  /**
   * Declares this replica's state right, although it is one of the {@link #oddMembers}. Such a
   * replica otherwise supplies no snapshot, checkpoint or backup, and gives up leadership. Next
   * transfer leadership to it, and call {@link #replaceState} on the other members. The choice ends
   * with a restart or the next state check. Has no effect on a replica that is not odd. For any
   * thread.
   */
  public abstract void chooseState();

  /**
   * Asks the members about their replicas; check it before you remove one. Returns one line for
   * each member whose replica is missing, halted, failed, odd, under repair, out of disk space or
   * far behind in applying, or that does not answer within a request timeout. Members to which the
   * transport has no connection are left out.
   */
  public abstract CompletableFuture<Map<Long, String>> unhealthyMembers();

  /**
   * Ends a joint configuration that was to be left explicitly; fails as {@link #changeMembership}
   * does.
   *
   * @param expected the {@linkplain Membership#id() id} of the joint configuration; null for
   *     whichever is in force
   */
  public abstract CompletableFuture<Membership> leaveJoint(EntryId expected);

  /**
   * Takes a snapshot now, rather than when enough has been written: before a planned restart, say,
   * which then has less of the log to apply again. Completes when it is on disk and the log
   * compacted and its space released, with the index that it stands for; what was applied here
   * before the call is in it. With a state on the heap, it first waits for a running {@linkplain
   * #checkState state check}, and cancels that after 60 election timeouts.
   *
   * <p>Fails with {@link RefusedException} if the node stops before that or its state is being
   * {@linkplain #restoreFromLeader repaired}, and with the cause if the snapshot could not be
   * written, which harms nothing else.
   */
  public abstract CompletableFuture<Long> takeSnapshot();

  /**
   * Writes a backup of this group while it serves, from any member, and closes {@code writer}. It
   * holds every command that was acknowledged before the call. Blocks, so it is not for a callback.
   *
   * <p>A state in memory is stored as by {@link #takeSnapshot}; a database makes and verifies a
   * checkpoint. That has no time limit. Throws what {@link #readIndex} fails with, and what the
   * state machine or the disk has thrown. Refused with {@code OVERLOADED} during two other backups
   * of this replica, and with {@code RESTORING} on one of the {@link #oddMembers}.
   */
  public abstract BackupInfo backup(BackupWriter writer) throws IOException;

  /**
   * Has this member's state machine restored from a snapshot of the leader's, because what it holds
   * itself is damaged. Completes when the leader will be asked, which takes one, if need be; {@link
   * NodeListener#onSnapshotInstalled} tells when it is here. From the call on the state machine
   * gets no commands until then; the log, and its part in commits, goes on. Reads here wait, and
   * are refused with {@code RESTORING} if their time is over first; {@link #readLocally} and {@link
   * #takeSnapshot} are refused at once.
   *
   * <p>Fails with {@link RefusedException} if this member leads, or nobody does. Should it come to
   * lead meanwhile, it hands over to a member that needs no snapshot itself; if there is none, its
   * state is as good as any, and it goes on with that. A member that has failed three times to
   * fetch its snapshot does not count. A leader that has lost its own state does not hand over to
   * it: if no other voter has a state, restart this member to withdraw the request.
   */
  public abstract CompletableFuture<Void> restoreFromLeader();

  /**
   * Replaces this member's state by the leader's, and keeps the old database or snapshot. Use it on
   * a replica that a state check has named, or that alone has halted or failed. A leader transfers
   * leadership first. Until the new state is here, the member votes and replicates but applies
   * nothing, and refuses reads with {@code RESTORING}.
   *
   * <p>Completes when the request is durable, so that a restart continues it. {@link #repairs}
   * shows the progress. A group that has {@linkplain #terminated ended} with a failure is stopped
   * instead, and its state is replaced when it is added to the host again.
   *
   * <p>Fails with {@link RefusedException}, and changes nothing, if the host has stopped, or if no
   * other voter answers within the request timeout that it can supply the state. A group that has
   * ended cannot ask, and needs only a reachable voter. For any thread.
   */
  public abstract CompletableFuture<Void> replaceState();

  /**
   * A recent picture of the node: at most one turn of the loop old, but for a leader's view of its
   * peers, which is brought up to date when somebody asks, and so may be that of the last question.
   * A node that has stopped or failed is a follower without a leader.
   */
  public abstract Status status();

  /** The unfinished repairs of this group and of the whole data directory; normally empty. */
  public abstract List<RepairStatus> repairs();

  /**
   * What this replica may do now. A health check asks {@code condition().permits(READY)}, and
   * whether {@link #status} names a leader. For any thread; allocates nothing.
   */
  public abstract ReplicaCondition condition();

  /**
   * How far this member is with a snapshot, as text for operators, such as "fetching the snapshot
   * at index 7: 100 of 900 bytes". Empty if it neither fetches nor loads one. For any thread.
   */
  public abstract Optional<String> snapshotProgress();

  /**
   * The entry at which this replica is halted; normally empty. A typed state machine that throws
   * halts its replica at that entry. Its {@link #state} is then {@code FAILED} and calls are
   * refused with {@code STOPPED}, but it still takes part in Raft. Restart it with corrected code,
   * or call {@link #skipEntry}. Does not block.
   */
  public abstract Optional<HaltedEntry> haltedEntry();

  /**
   * Skips the entry at which this replica is {@linkplain #haltedEntry halted}, on all members and
   * forever. Each member first promises durably never to apply it; then the decision is committed.
   * The command has no effect, and its retries end with {@link OutcomeUnknownException}. Completes
   * when the decision is committed, as a rule after this replica has got past the entry.
   *
   * <p>Refused with {@code INVALID_CHANGE}, naming the members, if one has applied the entry or
   * does not answer within three election timeouts, or if those that promise are no quorum. Fails
   * with {@link OutcomeUnknownException} if the decision is not seen to commit. Safe to repeat.
   *
   * @param index the index of {@link #haltedEntry}
   * @param withoutMembers members whose promise is not needed; normally empty. <b>If one of them
   *     has applied the entry, its state is replaced, and answers that it gave may be
   *     contradicted</b>
   */
  public abstract CompletableFuture<Void> skipEntry(long index, Set<Long> withoutMembers);

  /** Whether the node takes part. */
  public abstract NodeState state();

  /** What the host of this node has done so far. */
  public abstract HostMetrics metrics();

  /**
   * Completes when the node has stopped: normally after {@link #close}, exceptionally with the
   * cause if it stopped by itself (failed storage, a state machine that threw, a directory that the
   * cluster refuses). Other groups of its host may go on. A member that has been removed goes on as
   * well: {@link NodeListener#onRemoved} tells.
   *
   * <p>A replica that {@linkplain #haltedEntry halts} goes on too, so that its entry can be
   * skipped; {@link NodeListener#onGroupFailed} reports that.
   *
   * <p>What hangs on it may block, close the node, or end the process. That of a node of a {@link
   * RaftHost} is completed by the apply worker, like all others.
   */
  public abstract CompletableFuture<Void> terminated();

  /**
   * Stops this group and keeps its data, while the other groups of its host go on; see {@link
   * RaftHost#stopGroup}. Does not block, and may be called from a callback. It has no effect on a
   * later instance of the group. A node from {@link #builder()} has the host to itself, and must
   * still be {@linkplain #close closed} to release its threads, log and port.
   *
   * @return completes when the state machine is no longer used
   */
  public abstract CompletableFuture<Void> stopGroup();

  /**
   * Hands leadership over if it leads, within an election timeout, then stops everything: further
   * requests are refused, every future ends, transport and log engine are closed. Waits for it,
   * unless called from a future's callback. A node that was got from {@link RaftHost#group} begins
   * to stop its whole host, and does not wait; {@link #stopGroup} stops only the group.
   *
   * <p>Gives up as {@link #close(Duration)} does when nothing has been applied for an election
   * timeout plus 10 seconds, and after an election timeout plus one minute in any case.
   */
  @Override
  public abstract void close();

  /**
   * As {@link #close()}, with a time limit of the caller's. If the state machine, a callback or the
   * disk still holds a thread by then, the node logs that thread's stack, fails all open futures
   * and {@link #terminated}, and closes the transport and the log anyway, which takes up to 10
   * seconds more. The log or the port stays open if that thread is the one that runs it. The thread
   * is not interrupted, and is given no further commands.
   *
   * @param timeout how long to wait for an orderly stop
   * @return whether the node has stopped and no longer uses the state machine; false also if this
   *     call did not wait
   */
  public abstract boolean close(Duration timeout);
}
