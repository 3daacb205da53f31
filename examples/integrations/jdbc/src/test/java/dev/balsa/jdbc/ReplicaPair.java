// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import javax.sql.DataSource;

/**
 * Two members that apply one log, and each keep the objects of a SQL library for as long as they
 * run. Their results and rows are compared after each command.
 */
final class ReplicaPair<L> implements AutoCloseable {
  final Replica.Log log = new Replica.Log();
  private final Map<Replica, L> libraries = new HashMap<>();
  private final Function<DataSource, L> factory;
  private final Replica first;
  private Replica second;

  ReplicaPair(
      String kind, Path directory, int level, Function<DataSource, L> factory, String... schema)
      throws IOException {
    this.factory = factory;
    SqlDatabase database = kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
    first = withLibrary(new Replica(database, log, directory.resolve("1"), true, schema)).start();
    second = withLibrary(new Replica(database, log, directory.resolve("2"), true, schema)).start();
    append(first.settings(true));
    append(Replica.Log.level(level));
  }

  private Replica withLibrary(Replica replica) {
    libraries.put(replica, factory.apply(replica.replicatedDataSource()));
    return replica;
  }

  List<String> append(byte[] entry) {
    List<String> results = first.batch(entry);
    assertThat(second.batch(entry)).isEqualTo(results);
    assertThat(second.describeState()).isEqualTo(first.describeState());
    return results;
  }

  /** Returns the command's result or rejection. */
  String run(Function<L, Object> command) {
    return append(log.command(replica -> command.apply(libraries.get(replica)))).get(0);
  }

  /** Reads on one member only, which must not affect later commands. */
  Object read(Function<L, Object> query) {
    return first.read(replica -> query.apply(libraries.get(replica)));
  }

  List<String> rows(String select) {
    return second.rows(select);
  }

  void restartOne() throws IOException {
    second = withLibrary(second.restart());
  }

  @Override
  public void close() {
    first.close();
    second.close();
  }
}
