// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.consumer;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.shard.Shards;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;

/**
 * A {@link Level3Host} with migrations, automatic skips and the other calls of feature level 4. It
 * may use only the API of 9230b7e9. Arguments: {@code REMOTE_ADDRESS BACKUP VERSION SKIPS EDITED
 * serve DIR ID MEMBER...}, where {@code VERSION} is the application version that it supports,
 * {@code SKIPS} its automatic skips per minute, and {@code EDITED} a SQLite shard whose first
 * migration has another text, or 0.
 */
public class Level4Host extends Level3Host {
  Level4Host(RaftHost host, Shards<Counters.Command, Long, Counters> shards) {
    super(host, shards);
  }

  public static void main(String[] arguments) throws Exception {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws Exception {
    serveWithMigrations(arguments, Level4Host::new, new Requests(in, out));
  }

  static void serveWithMigrations(
      String[] arguments,
      BiFunction<RaftHost, Shards<Counters.Command, Long, Counters>, ShardHost> program,
      Requests requests)
      throws Exception {
    int version = Integer.parseInt(arguments[2]);
    int skips = Integer.parseInt(arguments[3]);
    MigratingCounters machines = new MigratingCounters(version, Long.parseLong(arguments[4]));
    RaftHostBuilder builder =
        withPresetAndBackup(arguments).options(options -> options.automaticSkipsPerMinute(skips));
    serve(builder, arguments[0], version, unlessBlocked(machines::of), program, requests);
  }

  @Override
  Object answer(String[] words) {
    return switch (words[0]) {
      case "migrate" -> migrate((int) number(words, 1));
      case "value" -> shards.read(number(words, 1), machine -> machine.value(words[2])).join();
      case "version" -> shards.info(number(words, 1)).join().version();
      case "problem" -> shards.info(number(words, 1)).join().problem();
      case "ids" -> open(file(words, 1)).info().parts().stream().map(Level4Host::ids).toList();
      case "replace" ->
          ok(
              shards.restore(
                  number(words, 1),
                  open(file(words, 2)),
                  Set.of(),
                  RestoreOptions.DEFAULTS.replacing()));
      default -> super.answer(words);
    };
  }

  /** "ok", or the code of a refused migration. */
  private String migrate(int version) {
    try {
      return ok(shards.raiseVersion(version));
    } catch (CompletionException e) {
      if (e.getCause() instanceof RefusedException refused
          && refused.code().equals(RefusedException.MIGRATION_REFUSED)) {
        return refused.code();
      }
      throw e;
    }
  }

  private static Backup open(Path file) {
    try {
      return Backup.open(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String ids(BackupPart part) {
    BackupPart.Source source = part.source();
    return "group=%s service=%s origin=%s permanent=%s"
        .formatted(part.group(), source.serviceText(), source.origin(), source.isPermanent());
  }
}
