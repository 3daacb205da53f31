// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** One member's process. Arguments: its id, its directory and its settings. */
@NullMarked
final class GrownMember implements Questions.Handler {
  private final BalsaServer<Orders.Place, Long, Orders> server;
  private final Path backup;

  private GrownMember(String[] arguments) throws IOException {
    backup = Path.of(arguments[1] + ".tar");
    server =
        BalsaServer.of(Orders.PROTOCOL, new Orders(), Orders.handler())
            .defaults(Map.of("id", arguments[0], "data-dir", arguments[1]))
            .start(Arrays.copyOfRange(arguments, 2, arguments.length));
  }

  public static void main(String[] arguments) {
    Questions.serve(() -> new GrownMember(arguments));
  }

  @Override
  public long answer(String name, long[] numbers) throws IOException {
    RaftNode<?> node = server.group().node();
    return switch (name) {
      case "serves" ->
          node.readIndex()
              .handle((index, failure) -> failure == null && server.isReady() ? 1 : 0)
              .join();
      case "leader" -> node.status().leader();
      case "lead" ->
          node.status().leader() == numbers[0]
              ? 1
              : node.transferLeadership(numbers[0]).handle((done, failure) -> 0).join();
      case "term" -> node.status().hardState().term();
      case "snapshot" -> node.takeSnapshot().join();
      case "installed" -> node.metrics().snapshotsInstalled.value();
      case "is-equal" -> node.checkState().join().verdict() == StateCheck.Verdict.EQUAL ? 1 : 0;
      case "backup" -> {
        try (BackupWriter writer = BackupWriter.to(backup)) {
          node.backup(writer);
        }
        Files.delete(backup);
        yield 1;
      }
      default -> throw new IllegalArgumentException("unknown question: " + name);
    };
  }
}
