// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** One of three processes that run {@link Logins}. It answers in nanoseconds or bytes. */
@NullMarked
public final class LoginsMember {
  private static final int BATCH = 1000;
  private static final int LOGIN_SECONDS = 86_400;
  private static final long COMMAND_INTERVAL_NANOS = 1_000_000;

  private final long startNanos = System.nanoTime();
  private final Logins machine = new Logins();
  private final Random random = new Random(1);
  private final AtomicLong slowestNanos = new AtomicLong();
  private final RaftNode<Applied<Boolean>> node;
  private final TypedClient<Logins.Command, Boolean> client;
  private final Path directory;
  private final int entries;

  private LoginsMember(String[] arguments) throws IOException {
    long self = Long.parseLong(arguments[0]);
    directory = Path.of(arguments[1]);
    entries = Integer.parseInt(arguments[2]);
    Members members = Members.of(Arrays.copyOfRange(arguments, 3, arguments.length));
    String address = Objects.requireNonNull(members.addresses().get(self));
    node =
        RaftNode.<Applied<Boolean>>builder()
            .self(self)
            .storage(Wal.in(directory.resolve("wal")))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(machine)
            .preset()
            // No automatic snapshot or election may fall into a measurement.
            .options(
                options ->
                    options
                        .snapshotEvery(0)
                        .electionTicks(30)
                        .requestTimeout(Duration.ofMinutes(2)))
            .bootstrap(members)
            .start();
    client = TypedClient.of(Logins.COMMANDS, node);
  }

  /** Takes its id, its directory, the number of logins, and all members as {@code id=host:port}. */
  public static void main(String[] arguments) {
    Questions.serve(() -> new LoginsMember(arguments)::answer);
  }

  private long answer(String name, long[] numbers) throws Exception {
    return switch (name) {
      case "leader" -> awaitLeader();
      case "fill" -> propose(LongStream.range(0, entries));
      case "renew" -> propose(random.longs(numbers[0], 0, entries));
      case "verify" -> verify();
      case "heap" -> Usage.heapBytes();
      case "checkCpu" -> Usage.cpuNanosOfThreads("check");
      case "write", "writeByHand" -> costs().write(name.endsWith("ByHand"));
      case "read", "readByHand" -> costs().read(name.endsWith("ByHand"));
      case "idle" -> underLoad(() -> node.after(Duration.ofNanos(numbers[0])).get());
      case "snapshot" -> underLoad(() -> node.takeSnapshot().get());
      case "check" -> underLoad(() -> HeapBenchmark.requireEqual(node.checkState().get()));
      case "backup" -> backUpUnderLoad();
      case "checkAndBackUp" -> checkAndBackUp();
      case "slowest" -> slowestNanos.get();
      case "catchUp" -> catchUp();
      default -> throw new IllegalArgumentException(name);
    };
  }

  private long awaitLeader() {
    client.proposeOnce("first", login(0)).join();
    return node.status().leader();
  }

  private static Logins.LogIn login(long number) {
    String token = UUID.nameUUIDFromBytes(Codec.LONG.encode(number)).toString();
    return new Logins.LogIn(token, "user " + number, LOGIN_SECONDS);
  }

  /** Returns the CPU time of applying these logins. */
  private long propose(LongStream numbers) throws IOException, InterruptedException {
    long before = node.readLocally(Usage::cpuNanosOfThisThread).join();
    long[] all = numbers.toArray();
    for (int first = 0; first < all.length; first += BATCH) {
      long[] batch = Arrays.copyOfRange(all, first, Math.min(all.length, first + BATCH));
      Questions.await("a batch of logins", () -> succeeds(proposeAll(batch)));
    }
    return node.readLocally(Usage::cpuNanosOfThisThread).join() - before;
  }

  private CompletableFuture<Void> proposeAll(long[] numbers) {
    return CompletableFuture.allOf(
        Arrays.stream(numbers)
            .mapToObj(each -> client.propose(login(each)))
            .toArray(CompletableFuture<?>[]::new));
  }

  private static boolean succeeds(CompletableFuture<?> request) {
    return request.handle((result, failure) -> failure == null).join();
  }

  /** Waits until this member has all logins, and returns the time since it began to start. */
  private long verify() throws IOException, InterruptedException {
    Questions.await(
        "a read",
        () ->
            succeeds(node.readIndex()) && !node.condition().has(ReplicaCondition.Limit.RESTORING));
    int count = logins().size();
    if (count != entries) {
      throw new BenchException("the member has " + count + " of " + entries + " logins");
    }
    return System.nanoTime() - startNanos;
  }

  private Map<String, Logins.Login> logins() {
    return node.readLocally(machine::state).join().logins();
  }

  private CodecCosts costs() {
    return new CodecCosts(logins(), directory.resolve("logins"));
  }

  /** Returns how long it took. */
  private long backUp() throws IOException {
    long begin = System.nanoTime();
    node.backup(BackupWriter.to(directory.resolve("backup")));
    return System.nanoTime() - begin;
  }

  private long backUpUnderLoad() throws Exception {
    // Before the measurement, because deleting a large file can stall the disk.
    Files.deleteIfExists(directory.resolve("backup"));
    return underLoad(this::backUp);
  }

  private long checkAndBackUp() throws IOException {
    CompletableFuture<StateCheck> check = node.checkState();
    long nanos = backUp();
    HeapBenchmark.requireEqual(check.join());
    return nanos;
  }

  private long catchUp() throws IOException, InterruptedException {
    long before = verify();
    long installed = node.metrics().snapshotsInstalled.value();
    node.restoreFromLeader().join();
    Questions.await("the snapshot", () -> node.metrics().snapshotsInstalled.value() > installed);
    return verify() - before;
  }

  /** Sends 1,000 commands a second while the work runs, and returns how long that took. */
  private long underLoad(Callable<?> work) throws Exception {
    FutureTask<?> task = new FutureTask<>(work);
    List<CompletableFuture<?>> calls = new ArrayList<>();
    slowestNanos.set(0);
    long begin = System.nanoTime();
    new Thread(task).start();
    for (long due = begin; !task.isDone(); due += COMMAND_INTERVAL_NANOS) {
      LockSupport.parkNanos(due - System.nanoTime());
      calls.add(renewOne(due));
    }
    long nanos = System.nanoTime() - begin;
    task.get();
    calls.forEach(CompletableFuture::join);
    return nanos;
  }

  /** Counts from when the command was due, so that a pause of this process shows too. */
  private CompletableFuture<?> renewOne(long dueNanos) {
    return client
        .propose(login(random.nextInt(entries)))
        .thenRun(() -> slowestNanos.accumulateAndGet(System.nanoTime() - dueNanos, Math::max));
  }
}
