// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.trial.Ports;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** PostgreSQL with two standbys, of which one must confirm each commit. All listen on loopback. */
@NullMarked
final class Postgres implements Closeable {
  private static final String SETTINGS =
      """
     listen_addresses = '127.0.0.1'
     unix_socket_directories = ''
     shared_buffers = 1GB
     max_wal_size = 4GB
      wal_keep_size = 1GB
     max_connections = 1100
     """;
  private static final String ORDER =
      """
     \\set c random(0, :customers - 1)
     WITH paid AS (UPDATE customers SET balance = balance - 7 WHERE id = :c RETURNING id)
     INSERT INTO orders SELECT gen_random_uuid()::text, id, nextval('placed'), 7, repeat('n', 100) FROM paid;
     """;

  /** The server refuses to run as root. */
  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

  private final Path programs;
  private final Path directory;
  private final int port = Ports.reserve(3);
  private final String password = UUID.randomUUID().toString();
  private final List<Process> servers = new ArrayList<>();

  /** Its files go beside {@code scratch}, which only this user may enter. */
  Postgres(Path programs, Path scratch) throws IOException {
    this.programs = programs.toAbsolutePath();
    this.directory =
        Files.createTempDirectory(scratch.toAbsolutePath().resolveSibling("."), "balsa-postgres");
  }

  void startFilled(int orders) throws IOException, InterruptedException {
    if (IS_ROOT) {
      Files.setOwner(
          directory,
          directory
              .getFileSystem()
              .getUserPrincipalLookupService()
              .lookupPrincipalByName("postgres"));
    }
    Files.writeString(directory.resolve("password"), password);
    Files.writeString(directory.resolve("order.sql"), ORDER);
    run("initdb", "--auth=md5", "--pwfile=password", "--no-sync", "--locale=C", "0");
    Files.writeString(directory.resolve("0/postgresql.conf"), SETTINGS, StandardOpenOption.APPEND);
    start(0);
    Questions.await(
        "PostgreSQL to start",
        () -> command("pg_isready").start().onExit().join().exitValue() == 0);
    sql(
        "CREATE TABLE customers AS SELECT i - 1 AS id, 0::bigint AS balance FROM generate_series(1, %s) i"
            .formatted(Orders.CUSTOMERS));
    sql(
        "CREATE TABLE orders AS SELECT gen_random_uuid()::text AS id, floor(random() * %s)::int AS customer, i::bigint - %s AS placed, 7 AS amount, repeat('n', 100) AS note FROM generate_series(1, %s) i"
            .formatted(Orders.CUSTOMERS, orders, orders));
    sql("ALTER TABLE customers ADD PRIMARY KEY (id); ALTER TABLE orders ADD PRIMARY KEY (id)");
    sql(
        "CREATE INDEX ON orders (customer, placed); CREATE INDEX ON orders (placed); CREATE SEQUENCE placed");
    sql("VACUUM ANALYZE");
    for (int standby = 1; standby <= 2; standby++) {
      run("pg_basebackup", "--checkpoint=fast", "--write-recovery-conf", "--pgdata=" + standby);
      start(standby);
    }
    sql("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'");
    sql("SELECT pg_reload_conf()");
    Questions.await(
        "the standbys",
        () ->
            sql("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'")
                .equals("2"));
  }

  private void start(int server) throws IOException {
    servers.add(
        command("postgres", "-D", "" + server, "-p", "" + (port + server))
            .redirectOutput(directory.resolve(server + ".log").toFile())
            .start());
  }

  /** Orders per second, once the clients' new server processes have started and filled caches. */
  double saturate(int clients, Duration time) throws IOException {
    int unmeasuredSeconds = 1 + clients / 128;
    String output =
        run(
            "pgbench",
            "--no-vacuum",
            "--protocol=prepared",
            "--file=order.sql",
            "--define=customers=" + Orders.CUSTOMERS,
            "--client=" + clients,
            "--progress=1",
            "--time=" + (unmeasuredSeconds + time.toSeconds()));
    OptionalDouble steady =
        Pattern.compile("progress: ([\\d.]+) s, ([\\d.]+) tps")
            .matcher(output)
            .results()
            .filter(second -> Math.round(Double.parseDouble(second.group(1))) > unmeasuredSeconds)
            .mapToDouble(second -> Double.parseDouble(second.group(2)))
            .average();
    if (steady.isPresent()) {
      return steady.getAsDouble();
    }
    // pgbench may end before it reports its last second.
    Matcher rate = Pattern.compile("tps = ([\\d.]+)").matcher(output);
    if (!rate.find()) {
      throw new BenchException("pgbench has printed no rate: " + output);
    }
    return Double.parseDouble(rate.group(1));
  }

  private String sql(String text) throws IOException {
    return run("psql", "-XAt", "-c", text);
  }

  private String run(String program, String... arguments) throws IOException {
    Process process = command(program, arguments).start();
    String output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (process.onExit().join().exitValue() != 0) {
      throw new BenchException(program + " has failed: " + output);
    }
    return output;
  }

  private ProcessBuilder command(String program, String... arguments) {
    List<String> words = new ArrayList<>();
    if (IS_ROOT) {
      words.addAll(List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"));
    }
    words.add(programs.resolve(program).toString());
    words.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(words).directory(directory.toFile()).redirectErrorStream(true);
    // The user's own settings could name another server.
    builder.environment().keySet().removeIf(name -> name.startsWith("PG"));
    builder
        .environment()
        .putAll(
            Map.of(
                "PGHOST",
                "127.0.0.1",
                "PGPORT",
                "" + port,
                "PGDATABASE",
                "postgres",
                "PGPASSWORD",
                password));
    return builder;
  }

  @Override
  public void close() throws IOException {
    try {
      for (int server = 0; server < servers.size(); server++) {
        run("pg_ctl", "stop", "--mode=immediate", "--pgdata=" + server);
      }
    } finally {
      servers.forEach(Process::destroy);
      LocalCluster.deleteTree(directory);
    }
  }
}
