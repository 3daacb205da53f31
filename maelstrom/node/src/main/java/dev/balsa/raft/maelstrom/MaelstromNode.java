// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.maelstrom;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Runs a typed state machine as a Maelstrom node. Map each type of request in the workload to a
 * command or a query:
 *
 * <pre>{@code
 * MaelstromNode.of(new Counter())
 *     .command("add", request -> new Add(request.get("delta").asLong()))
 *     .query("read", (counter, request) -> Map.of("value", counter.total()))
 *     .run();
 * }</pre>
 *
 * <p>The member uses the default options, a real write-ahead log and frequent snapshots. It sends
 * commands through a session, so each is retried and applied at most once. Queries are
 * linearizable. A {@link Versioned} machine is raised to its version as soon as all members answer.
 *
 * <p>A request is the body of a message. A reply is a map, a record or anything else that Jackson
 * writes as an object; the node adds {@code type} and {@code in_reply_to}.
 *
 * <p><b>Threads.</b> Configure and run it on one thread. The mapping functions are called on
 * several threads, and must not block. Only a query may read the machine.
 *
 * @param <C> the type of the commands
 * @param <R> the type of their results
 * @param <M> the type of the state machine
 */
@NullMarked
public final class MaelstromNode<C, R, M extends TypedMachine<C, R>> {
  private static final ObjectMapper BINDER =
      new ObjectMapper()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES);

  private final M machine;
  private final Map<String, TypedMember.Handler<C, R, M>> handlers = new HashMap<>();
  private final Map<String, Integer> errors = new HashMap<>();
  private long snapshotEvery = 20;

  private MaelstromNode(M machine) {
    this.machine = Objects.requireNonNull(machine, "machine");
  }

  /** A node for a new instance of your machine, whose state is on the heap or in a database. */
  public static <C, R, M extends TypedMachine<C, R>> MaelstromNode<C, R, M> of(M machine) {
    return new MaelstromNode<>(machine);
  }

  /**
   * As {@link #command(String, Function)}, for a record whose components are named like the
   * request's fields. Each component is required; other fields are ignored.
   */
  public MaelstromNode<C, R, M> command(String type, Class<? extends C> commandClass) {
    Objects.requireNonNull(commandClass, "commandClass");
    return command(type, request -> BINDER.convertValue(request, commandClass));
  }

  /**
   * Maps requests of this type to a command, whose reply has no fields.
   *
   * @param toCommand if it throws, the client gets error 12, malformed request
   * @throws IllegalArgumentException if the type is mapped already, or is the node's own
   */
  public MaelstromNode<C, R, M> command(String type, Function<JsonNode, C> toCommand) {
    return command(type, toCommand, (result, request) -> Map.of());
  }

  /**
   * As {@link #command(String, Function)}, for a reply with fields.
   *
   * @param toReply gets the command's result and the request; if it throws, the client gets error
   *     13, unknown outcome
   */
  public MaelstromNode<C, R, M> command(
      String type, Function<JsonNode, C> toCommand, BiFunction<R, JsonNode, Object> toReply) {
    Objects.requireNonNull(toCommand, "toCommand");
    Objects.requireNonNull(toReply, "toReply");
    return map(type, (member, message) -> member.propose(message, toCommand, toReply));
  }

  /**
   * Maps requests of this type to a linearizable read.
   *
   * @param toReply gets the machine, which it must not change, and the request. The reply is copied
   *     before the next command runs. It may throw {@link RejectedException#of}
   * @throws IllegalArgumentException if the type is mapped already, or is the node's own
   */
  public MaelstromNode<C, R, M> query(String type, BiFunction<M, JsonNode, Object> toReply) {
    Objects.requireNonNull(toReply, "toReply");
    return map(type, (member, message) -> member.read(message, toReply));
  }

  private MaelstromNode<C, R, M> map(String type, TypedMember.Handler<C, R, M> handler) {
    if (type.equals("init") || type.startsWith("raft_") || type.startsWith("balsa_")) {
      throw new IllegalArgumentException(
          "cannot map '" + type + "': the node itself handles init, raft_* and balsa_*");
    }
    if (handlers.putIfAbsent(type, handler) != null) {
      throw new IllegalArgumentException("'" + type + "' is mapped twice; remove one mapping");
    }
    return this;
  }

  /**
   * Maps one of the machine's rejections to a Maelstrom error. The default is error 14, abort.
   *
   * @param rejectionCode the code that the machine passes to {@link RejectedException#of}
   * @param errorCode such as 20 for a missing key, or 22 for a failed precondition
   */
  public MaelstromNode<C, R, M> error(String rejectionCode, int errorCode) {
    errors.put(Objects.requireNonNull(rejectionCode, "rejectionCode"), errorCode);
    return this;
  }

  /**
   * Sets the number of log entries between snapshots; at least 1, by default 20. The log keeps a
   * quarter as many below a snapshot, so a member that was cut off soon has to install one.
   */
  public MaelstromNode<C, R, M> snapshotEvery(long entries) {
    if (entries < 1) {
      throw new IllegalArgumentException("snapshotEvery must be at least 1, but is " + entries);
    }
    snapshotEvery = entries;
    return this;
  }

  /**
   * Serves messages from standard input until it ends. Standard output carries the replies, so
   * {@code System.out} is redirected to standard error. If the member cannot start or the machine
   * throws, the process exits with status 1, which fails the test.
   *
   * <p>Each node keeps its data in a folder of the directory that the environment variable {@code
   * BALSA_DATA_DIR} names, as Balsa's harness sets it. Otherwise it is in temporary files, of which
   * a database's are left behind. {@code BALSA_LEASE_MILLIS} turns on lease reads of that length.
   */
  public void run() {
    Main.run(this::start);
  }

  Member start(MemberSetup setup) throws IOException {
    RaftNodeBuilder<Applied<R>> builder = setup.builder();
    builder
        .options(options -> options.snapshotEvery(snapshotEvery).trailingEntries(snapshotEvery / 4))
        .storage(Wal.in(setup.walIn(setup.directory().resolve("log"))))
        .stateMachine(machine);
    if (machine instanceof DurableStateMachine) {
      builder.machineDirectory(setup.databaseDirectory());
    }
    TypedGroup<C, R, M> group = TypedGroup.of(builder.start(), machine);
    TypedMember<C, R, M> member = new TypedMember<>(setup, group, handlers, errors);
    if (machine instanceof Versioned versioned) {
      member.raiseVersion(versioned.supportedVersion());
    }
    return member;
  }
}
