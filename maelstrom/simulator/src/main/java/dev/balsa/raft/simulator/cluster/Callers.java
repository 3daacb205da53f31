// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import dev.balsa.raft.load.Source;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.port.PortAttempts;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.client.Operation;
import dev.balsa.raft.simulator.client.Requests;
import dev.balsa.raft.simulator.client.Requests.Reply;
import dev.balsa.raft.simulator.service.CountingMachine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends costly and cheap commands to a {@link CountingMachine}, through the lines of different
 * callers. Checks on every member that no command runs twice, and that a refused one never runs.
 */
@NullMarked
public final class Callers<R> {
  private static final long CHECK_NANOS = 1_000_000_000;

  /** A command ends with one of these, and so does its entry. */
  private static final long CHEAP = 0x6368656170212121L;

  private static final long COSTLY = 1;

  /** The same bytes under another type, because a member measures the cost of each type. */
  private static final Codec<Long> CHEAP_COMMANDS =
      Codec.of(
          (id, out) -> Codec.BYTES.write(bytesOf(id, CHEAP), out),
          in -> ByteBuffer.wrap(Codec.BYTES.read(in)).getLong());

  private final World<R> world;
  private final List<Command> commands = new ArrayList<>();

  /** From the time, so that a later scenario of the same seed has other ids. */
  private final long firstId;

  /** A caller with a line of its own at each member, as a remote connection has. */
  public static final class Connection implements Source {
    @Override
    public Object caller() {
      return this;
    }

    @Override
    public boolean isPatient() {
      return false;
    }
  }

  private Callers(World<R> world) {
    this.world = world;
    this.firstId = -1 - world.scheduler().now();
  }

  /** Null if the service's machine is no {@link CountingMachine}. The member must be up. */
  public static <R> @Nullable Callers<R> start(World<R> world, long member) {
    if (!(world.member(member).machine().delegate() instanceof CountingMachine)) {
      return null;
    }
    Callers<R> callers = new Callers<>(world);
    callers.checkRuns();
    return callers;
  }

  public static boolean isCheap(byte[] entry) {
    int last = entry.length - Long.BYTES;
    return last >= 0 && ByteBuffer.wrap(entry).getLong(last) == CHEAP;
  }

  private static byte[] bytesOf(long id, long kind) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(id).putLong(kind).array();
  }

  /** A costly command of the member's own program, through its session's window, with retries. */
  public void execute(long member, Consumer<@Nullable Throwable> then) {
    send(
        member,
        "execute",
        (run, id) -> client(Codec.BYTES, run).execute(bytesOf(id, COSTLY)),
        then);
  }

  /** One attempt of a costly command. {@code then} gets its failure, or null. */
  public void proposeCostly(long member, Connection from, Consumer<@Nullable Throwable> then) {
    send(member, "costly", (run, id) -> attempt(run, from, Codec.BYTES, bytesOf(id, COSTLY)), then);
  }

  public void proposeCheap(long member, Connection from, Consumer<@Nullable Throwable> then) {
    send(member, "cheap", (run, id) -> attempt(run, from, CHEAP_COMMANDS, id), then);
  }

  /** Makes one attempt, whose outcome does not matter. */
  public void changeLimits(long member, SessionLimits limits) {
    SimulatedMember<R> at = world.member(member);
    Requests.send(
        world,
        at,
        "change the session limits",
        () -> client(Codec.BYTES, at.current()).changeLimits(limits).thenApply(none -> true),
        (changed, failure) -> {});
  }

  private <C> CompletableFuture<Applied<Long>> attempt(
      MemberRun<R> run, Connection from, Codec<C> codec, C command) {
    return run.onRequest(PortAttempts.of(client(codec, run), from).propose(command));
  }

  @SuppressWarnings("unchecked") // the machine is typed
  private <C> TypedClient<C, Long> client(Codec<C> codec, MemberRun<R> run) {
    return TypedClient.of(codec, (RaftNode<Applied<Long>>) run.instance.node());
  }

  private void send(
      long member,
      String how,
      BiFunction<MemberRun<R>, Long, CompletableFuture<Applied<Long>>> request,
      Consumer<@Nullable Throwable> then) {
    Command command = new Command(how, request, then);
    commands.add(command);
    world.clients().call(command, world.member(member), isServed -> {});
  }

  /** Also after the faults, for as long as the run lasts. */
  private void checkRuns() {
    for (SimulatedMember<R> member : world.members()) {
      if (member.isUp() && member.machine().delegate() instanceof CountingMachine machine) {
        commands.forEach(command -> command.check(machine.runsOf(command.id), member));
      }
    }
    world.schedule(CHECK_NANOS, this::checkRuns);
  }

  private final class Command implements Operation<SimulatedMember<R>, Applied<Long>> {
    private final long id = firstId - commands.size();
    private final String name;
    private final BiFunction<MemberRun<R>, Long, CompletableFuture<Applied<Long>>> request;
    private final Consumer<@Nullable Throwable> then;
    private boolean isRefused;

    Command(
        String how,
        BiFunction<MemberRun<R>, Long, CompletableFuture<Applied<Long>>> request,
        Consumer<@Nullable Throwable> then) {
      this.name = "command " + commands.size() + " (" + how + ")";
      this.request = request;
      this.then = then;
    }

    @Override
    public boolean isRead() {
      return false;
    }

    @Override
    public void attempt(SimulatedMember<R> at, Reply<Applied<Long>> reply) {
      Requests.send(world, at, name, () -> request.apply(at.current(), id), reply);
    }

    @Override
    public void onEnded(@Nullable Applied<Long> result, @Nullable Throwable failure) {
      isRefused = failure != null && !RaftException.from(failure).mayHaveEffect();
      then.accept(failure);
    }

    void check(long runs, SimulatedMember<R> at) {
      if (runs > (isRefused ? 0 : 1)) {
        String refused = isRefused ? " was refused, but" : "";
        world.violated(Property.OUTCOMES, name + refused + " has run " + runs + "x on m" + at.id());
      }
    }
  }
}
