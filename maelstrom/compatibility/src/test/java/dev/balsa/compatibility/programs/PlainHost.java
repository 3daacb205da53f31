// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;

/**
 * A host without the preset, whose groups run {@link Prices}.
 *
 * <p>Arguments: {@code serve DIR ID MEMBER...}. It answers each line of its input with one line.
 */
@NullMarked
public final class PlainHost {
  private record Group(RaftNode<Applied<String>> node, Prices machine) {}

  private final RaftHost host;
  private final Map<Long, Group> groups = new HashMap<>();

  private PlainHost(RaftHost host) {
    this.host = host;
  }

  public static void main(String[] arguments) throws IOException {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws IOException {
    Path directory = Path.of(arguments[1]);
    long self = Long.parseLong(arguments[2]);
    Members members = Members.of(Arrays.copyOfRange(arguments, 3, arguments.length));
    try (RaftHost host =
        RaftHost.builder()
            .self(self)
            .storage(Wal.in(WalConfig.of(directory.resolve("log")).withSegmentBytes(1 << 20)))
            .machineDirectory(directory.resolve("machines"))
            .transport(NettyTransport.builder().bind(members.addresses().get(self)).build())
            .bootstrap(members)
            .start()) {
      PlainHost program = new PlainHost(host);
      for (long group : host.storedGroups()) {
        program.start(group);
      }
      BufferedReader input = new BufferedReader(new InputStreamReader(in, UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        try {
          out.println(program.answer(line.split(" ", -1)));
        } catch (CompletionException e) {
          out.println(ServiceProgram.RETRY + e.getCause().toString().replace('\n', ' '));
        }
      }
    }
  }

  private String start(long id) throws IOException {
    Prices machine = Prices.of(id);
    groups.put(id, new Group(host.group(id, machine), machine));
    return "ok";
  }

  private Object answer(String[] words) throws IOException {
    if (words[0].equals("groups")) {
      return new TreeSet<>(host.storedGroups());
    }
    long id = Long.parseLong(words[1]);
    if (words[0].equals("create")) {
      return start(id);
    }
    Group group = groups.get(id);
    RaftNode<Applied<String>> node = group.node();
    return switch (words[0]) {
      case "sell" ->
          TypedClient.of(Codec.STRING, node).proposeOnce(words[2], words[3]).join().value();
      case "find" -> node.read(() -> group.machine().find(words[2])).join();
      case "level" -> node.status().membership().featureLevel();
      case "strict" -> node.read(() -> GroupSettings.of(node).isStrict()).join();
      case "check" -> node.checkState().join().verdict();
      case "snapshot" -> ok(node.takeSnapshot());
      case "raise" -> ok(node.raiseFeatureLevel());
      default -> throw new IllegalArgumentException("unknown request " + words[0]);
    };
  }

  private static String ok(CompletableFuture<?> call) {
    call.join();
    return "ok";
  }
}
