// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;

/**
 * Stands in for {@link ServiceProgram} on the data of 8b1a292, which had no typed machines. It has
 * the same arguments, but one group and fewer requests.
 */
@NullMarked
public final class CounterProgram implements StateMachine<Long> {
  private long total;

  private CounterProgram() {}

  @Override
  public void apply(Batch<Long> batch) {
    for (int i = 0; i < batch.size(); i++) {
      total += ByteBuffer.wrap(batch.command(i)).getLong();
      batch.result(i, total);
    }
  }

  @Override
  public Snapshot snapshot() {
    long frozen = total;
    return out -> new DataOutputStream(out).writeLong(frozen);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    total = new DataInputStream(in).readLong();
  }

  public static void main(String[] arguments) throws IOException {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws IOException {
    long self = Long.parseLong(arguments[2]);
    Members members = Members.of(Arrays.copyOfRange(arguments, 3, arguments.length));
    CounterProgram counter = new CounterProgram();
    try (RaftNode<Long> node =
        RaftNode.<Long>builder()
            .self(self)
            .storage(Wal.in(WalConfig.of(Path.of(arguments[1], "log")).withSegmentBytes(1 << 20)))
            .transport(NettyTransport.builder().bind(members.addresses().get(self)).build())
            .stateMachine(counter)
            .bootstrap(members)
            .start()) {
      BufferedReader input = new BufferedReader(new InputStreamReader(in, UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        try {
          out.println(counter.answer(node, line.split(" ", -1)));
        } catch (CompletionException e) {
          out.println(ServiceProgram.RETRY + e.getCause().toString().replace('\n', ' '));
        }
      }
    }
  }

  private Object answer(RaftNode<Long> node, String[] words) {
    return switch (words[0]) {
      case "groups", "create" -> "ok";
      case "level" -> node.status().membership().featureLevel();
      case "leads" -> node.status().leader() == node.self().id();
      case "read" -> node.read(() -> total).join();
      case "transfer" -> {
        node.transferLeadership(Long.parseLong(words[2])).join();
        yield "ok";
      }
      case "submit" -> {
        long amount = Long.parseLong(words[2]);
        var _ = node.propose(ByteBuffer.allocate(Long.BYTES).putLong(amount).array());
        yield "ok";
      }
      default -> throw new IllegalArgumentException("unknown request " + words[0]);
    };
  }
}
