// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** A lone member whose {@code state()} copies a map, in a heap that has space for only one copy. */
@NullMarked
public final class CopyingMember {
  record State(Map<Long, Long> squares) {}

  /** A command adds that many entries. */
  private static final class Squares extends TypedStateMachine<Long, Long, State> {
    private Map<Long, Long> squares = new LinkedHashMap<>();

    Squares() {
      super(Codec.LONG, Codec.LONG, Codec.of(State.class));
    }

    @Override
    protected Long apply(Long count, long index) {
      long end = squares.size() + count;
      for (long number = squares.size(); number < end; number++) {
        squares.put(number, number * number);
      }
      return end;
    }

    @Override
    protected State state() {
      return new State(new LinkedHashMap<>(squares));
    }

    @Override
    protected void restoreState(State state) {
      squares = state.squares();
    }
  }

  private final RaftNode<Applied<Long>> node;
  private final TypedClient<Long, Long> client;

  private CopyingMember(Path directory, Members members) throws IOException {
    String address = Objects.requireNonNull(members.addresses().get(1L));
    node =
        RaftNode.<Applied<Long>>builder()
            .self(1)
            .storage(Wal.in(WalConfig.of(directory).withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(new Squares())
            .preset()
            .options(options -> options.requestTimeout(Duration.ofMinutes(2)))
            .bootstrap(members)
            .start();
    client = TypedClient.of(Codec.LONG, node);
  }

  /** Takes the id 1, its directory, and {@code 1=host:port}. */
  public static void main(String[] arguments) {
    Questions.serve(
        () -> new CopyingMember(Path.of(arguments[1]), Members.of(arguments[2]))::answer);
  }

  private long answer(String name, long[] numbers) throws Exception {
    return switch (name) {
      case "add" -> client.propose(numbers[0]).get().value();
      case "heap" -> Usage.heapBytes();
      case "snapshotThenCheck" -> awaitBoth(node.takeSnapshot(), node.checkState());
      case "checkThenSnapshot" -> checkThenSnapshot();
      default -> throw new IllegalArgumentException(name);
    };
  }

  private long checkThenSnapshot() throws IOException, InterruptedException {
    long hashed = node.metrics().stateCheckBytes.value();
    CompletableFuture<StateCheck> check = node.checkState();
    Questions.await("the hashing", () -> node.metrics().stateCheckBytes.value() > hashed);
    return awaitBoth(node.takeSnapshot(), check);
  }

  private static long awaitBoth(
      CompletableFuture<Long> snapshot, CompletableFuture<StateCheck> check) {
    HeapBenchmark.requireEqual(check.join());
    return snapshot.join();
  }
}
