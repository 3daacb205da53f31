// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.diagnosis.HostReport;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.Protocol;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * A server whose commands are SQL, on a table that refers to itself by a deferred key. It may use
 * only the API of ffd1af3b. Its arguments are those of {@link ServerProgram}.
 */
public final class SqlServer extends JdbcMachine<String, String> {
  private SqlServer() {
    super(
        SqlDatabase.sqlite(),
        Codec.STRING,
        Codec.STRING,
        "CREATE TABLE t (id TEXT PRIMARY KEY, up TEXT REFERENCES t DEFERRABLE INITIALLY DEFERRED)");
  }

  @Override
  protected String apply(String write, long index) {
    return "changed " + update(write);
  }

  private List<String> ids() {
    return query("SELECT id FROM t ORDER BY id", row -> row.getString(1));
  }

  public static void main(String[] arguments) throws IOException {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws IOException {
    var protocol = new Protocol<>(Codec.STRING, Codec.STRING, Codec.STRING, Codec.STRING);
    try (var server =
        BalsaServer.of(protocol, new SqlServer(), (machine, query) -> "")
            .start(ServerProgram.flags(arguments))) {
      ServerProgram.serve(in, out, words -> answer(server.group(), words));
    }
  }

  private static Object answer(TypedGroup<String, String, SqlServer> group, String[] words) {
    return switch (words[0]) {
      case "groups" -> group.node().host().storedGroups();
      case "halted" -> group.node().haltedEntry().isPresent();
      case "ids" -> group.read(SqlServer::ids).join();
      case "report" -> Base64.getEncoder().encodeToString(HostReport.of(group.node()).encode());
      default -> write(group, String.join(" ", words));
    };
  }

  private static String write(TypedGroup<String, String, SqlServer> group, String write) {
    try {
      return group.proposeOnce(write, write).join().value();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RejectedException rejection) {
        return rejection.getMessage();
      }
      throw e;
    } catch (RejectedException e) {
      return e.getMessage();
    }
  }
}
