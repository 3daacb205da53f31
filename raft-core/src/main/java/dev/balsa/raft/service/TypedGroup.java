// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.Report;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes to and reads from one group through one of its members, which need not be the leader.
 *
 * <pre>{@code
 * long token = locks.execute(new Acquire("alice", "nightly", 30)).get().value();
 * long holder = locks.read(machine -> machine.holder("nightly")).get();
 * }</pre>
 *
 * <p>Commands are encoded with the machine's own codec. A query gets the machine as its argument,
 * and runs between two batches of commands. It must not change the machine, and must return an
 * immutable value or a copy.
 *
 * <p>Futures fail with a {@link RaftException}, or with what a query has thrown. The handle needs
 * no closing; close the server or the {@linkplain #node node} that it came from.
 *
 * <p><b>Threads.</b> Safe for any thread. Futures complete as those of {@link RaftNode} do, so
 * their callbacks must not block.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the type of the state machine
 */
@NullMarked
public final class TypedGroup<C, R, M extends TypedMachine<C, R>> {
  private final RaftNode<Applied<R>> node;
  private final M machine;
  private final TypedClient<C, R> client;
  private final ManagedSession<C, R> session;

  private TypedGroup(
      RaftNode<Applied<R>> node,
      M machine,
      TypedClient<C, R> client,
      ManagedSession<C, R> session) {
    this.session = session;
    this.node = node;
    this.machine = machine;
    this.client = client;
  }

  /**
   * The handle of a running node. A node's builder returns one from {@code startWith(machine,
   * TypedGroup::of)}.
   *
   * @param machine the object that the node was started with
   * @throws IllegalArgumentException if the node runs another object
   */
  public static <C, R, M extends TypedMachine<C, R>> TypedGroup<C, R, M> of(
      RaftNode<Applied<R>> node, M machine) {
    // Queries would read a state that no command changes, or that another thread is changing.
    if (!TypedControl.find(node).equals(machine.machineControl())) {
      throw new IllegalArgumentException(
          "group %s does not run this %s on this member; pass the object that the node was started with"
              .formatted(node.group(), machine.getClass().getName()));
    }
    return new TypedGroup<>(
        node,
        machine,
        TypedClient.of(machine.commandCodec(), node),
        ManagedSession.on(((TypedMachine<C, R>) machine).control, node));
  }

  /**
   * Applies a command at most once, and exactly once if the call succeeds. It {@linkplain
   * #withRetryTime retries} through a session that this member opens, replaces and closes by
   * itself. After an unknown outcome, calling this again is a new command; a caller that must be
   * able to repeat one needs {@link #proposeOnce}.
   *
   * <p>Calls in flight together may be applied in any order. Beyond 1,024 of them, further ones
   * wait for their turn. They are refused with {@code TIMED_OUT} after the retry time, but no
   * sooner than 5 s, and with {@code OVERLOADED} if 64 MiB are waiting. Cancelling the future does
   * not stop the call.
   */
  public CompletableFuture<Applied<R>> execute(C command) {
    return session.execute(client, command);
  }

  /**
   * Applies a command at most once per key, with retries. A repeat returns the first result. The
   * group keeps each key for its time to live, so use {@link #execute} unless you have a request
   * id. See {@link TypedClient#proposeOnce}.
   *
   * @param key 1 to 255 characters; all clients of the group share the keys
   */
  public CompletableFuture<Applied<R>> proposeOnce(String key, C command) {
    return client.proposeOnce(key, command);
  }

  /** As {@link #execute}, with the result that the command {@linkplain Returns declares}. */
  public <T extends R> CompletableFuture<T> call(Returns<C, T> command) {
    return DeclaredResults.<C, R, T>call(command, this::execute);
  }

  /** As {@link #proposeOnce}, with the result that the command {@linkplain Returns declares}. */
  public <T extends R> CompletableFuture<T> call(String key, Returns<C, T> command) {
    return client.call(key, command);
  }

  /** Proposes a command without retries. If you send it again, it may be applied twice. */
  public CompletableFuture<Applied<R>> propose(C command) {
    return client.propose(command);
  }

  /**
   * As {@link #propose}, but refused with {@code NOT_LEADER} unless this member still leads in
   * {@code term}. See {@link RaftNode#proposeAsLeader}.
   *
   * @param term from {@link #readyTerm}, read before the command was decided on
   */
  public CompletableFuture<Applied<R>> proposeAsLeader(long term, C command) {
    return client.proposeAsLeader(term, command);
  }

  /**
   * The term in which this member leads and has applied all earlier commands; otherwise 0. See
   * {@link RaftNode#readyTerm}.
   */
  public long readyTerm() {
    return node.readyTerm();
  }

  /** Opens a session that the caller keeps alive and closes. {@link #execute} is simpler. */
  public CompletableFuture<Session<C, R>> openSession() {
    return client.openSession();
  }

  /**
   * Opens a session whose commands are applied in the order of their calls. See {@link
   * TypedClient#openOrderedSession}.
   */
  public CompletableFuture<OrderedSession<C, Applied<R>>> openOrderedSession() {
    return client.openOrderedSession();
  }

  /**
   * A linearizable read: the query sees every command that was committed before the call. See
   * {@link RaftNode#read}.
   */
  public <T extends @Nullable Object> CompletableFuture<T> read(Function<M, T> query) {
    return node.read(onMachine(query));
  }

  /**
   * Reads what this member has applied, which may be stale. It needs no quorum. See {@link
   * RaftNode#readLocally}.
   */
  public <T extends @Nullable Object> CompletableFuture<T> readLocally(Function<M, T> query) {
    return node.readLocally(onMachine(query));
  }

  /**
   * Reads locally, once this member has applied {@code index}. See {@link RaftNode#readAtLeast}.
   *
   * @param index the {@link Applied#index} of a write that the query must see
   */
  public <T extends @Nullable Object> CompletableFuture<T> readAtLeast(
      long index, Function<M, T> query) {
    return node.readAtLeast(index, onMachine(query));
  }

  /** As {@link #read}, but commands go on while it runs; see {@link RaftNode#report}. */
  public <T extends @Nullable Object> CompletableFuture<T> report(Function<M, Report<T>> query) {
    return node.report(onMachine(query));
  }

  /** As {@link #report}, on the state that {@link #readAtLeast} would see. */
  public <T extends @Nullable Object> CompletableFuture<T> reportAtLeast(
      long index, Function<M, Report<T>> query) {
    return RunningNode.of(node).reportAtLeast(index, onMachine(query));
  }

  /**
   * Waits until the query's answer meets the condition, and completes with that answer. See {@link
   * RaftNode#readWhen(Supplier, Predicate, Duration)}.
   *
   * @param timeout from the call; the future then fails with the code {@code CONDITION_NOT_MET}
   */
  public <T extends @Nullable Object> CompletableFuture<T> readWhen(
      Function<M, T> query, Predicate<? super T> condition, Duration timeout) {
    return node.readWhen(onMachine(query), condition, timeout);
  }

  /**
   * A view whose {@link #execute}, keyed commands and sessions retry for this long; 0 to 1 day, by
   * default 30 s. See {@link TypedClient#withRetryTime}.
   */
  public TypedGroup<C, R, M> withRetryTime(Duration time) {
    return new TypedGroup<>(node, machine, client.withRetryTime(time), session);
  }

  /** The client behind the writes, for rarer calls such as {@link TypedClient#changeLimits}. */
  public TypedClient<C, R> client() {
    return client;
  }

  /** The member, for status and administration: membership, snapshots, backups and versions. */
  public RaftNode<Applied<R>> node() {
    return node;
  }

  private <T extends @Nullable Object> Supplier<T> onMachine(Function<M, T> query) {
    Objects.requireNonNull(query, "query");
    return new Calls.OnMachine<>(machine, query);
  }
}
