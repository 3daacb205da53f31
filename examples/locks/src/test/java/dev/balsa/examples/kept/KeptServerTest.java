// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kept;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.release.Builds;
import dev.balsa.raft.service.release.Builds.Build;
import dev.balsa.raft.service.release.KeptRelease;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.waiting.GroupWaits;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.QueryHandler;
import dev.balsa.remote.RemoteClient;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A kept release behind a real server: its queries, and the settings that skip its check. */
@Tag("slow")
@Timeout(300)
class KeptServerTest {
  private static final String PREVIOUS = ".withPreviousRelease(Api.PROTOCOL)";

  private static final String API =
      """
      public class Api {
        public static final dev.balsa.remote.Protocol<Add, Answer, Query, Answer> PROTOCOL =
            dev.balsa.remote.Protocol.of(Add.class, Answer.class, Query.class, Answer.class);
        public record Add() {}
        public record Answer(String text) {}
        public sealed interface Query {}
        public record Count() implements Query {}
        public record Total() implements Query {}
        // new queries
      }
      """;

  /** Each answer names the release, and only that release's column. */
  private static final String MACHINE =
      """
      import com.example.Api.*;
      import dev.balsa.jdbc.*;
      import dev.balsa.raft.service.*;
      import dev.balsa.remote.QueryHandler;
      public class Shop extends JdbcMachine<Add, Answer> implements Versioned {
        public static final QueryHandler<Shop, Query, Answer> QUERIES =
            QueryHandler.of(Shop::answer).withReport(Total.class, Shop::total)%2$s;
        static final MigrationFiles SQL = MigrationFiles.load(Shop.class, "shop");
        public Shop() {
          super(SqlDatabase.sqlite(), Api.PROTOCOL.commands(), Api.PROTOCOL.results(), SQL.schema());
          useWriteBuffer();
          runPreviousRelease();
        }
        public int supportedVersion() { return SQL.latestVersion(); }
        public java.util.List<Migration> migrations() { return SQL.migrations(); }
        protected Answer apply(Add add, long index) {
          return new Answer("added " + update("INSERT INTO sales (c%1$s) VALUES (1)"));
        }
        Answer answer(Query query) {
          if (!(query instanceof Count)) return new Answer("new query in %1$s");
          long count = query("SELECT COUNT(c%1$s) FROM sales", row -> row.getLong(1)).get(0);
          return new Answer("count " + count + " in %1$s");
        }
        dev.balsa.raft.spi.Report<Answer> total(Total total) {
          return sqlReport(reader -> new Answer("total "
              + reader.query("SELECT SUM(c%1$s) FROM sales", row -> row.getLong(1)).get(0)
              + " in %1$s at version " + reader.version()));
        }
      }
      """;

  @TempDir Path directory;
  private int peerPort;
  private Builds builds;
  private Build running;
  private BalsaServer<Object, Object, TypedMachine<Object, Object>> server;
  private RemoteClient<Object, Object, Object, Object> client;

  @BeforeEach
  void create() throws IOException {
    peerPort = FreePorts.port();
    builds = new Builds(directory);
  }

  @AfterEach
  void close() throws IOException {
    stop();
    builds.close();
  }

  private void stop() {
    if (server != null) {
      client.close();
      server.close();
      server = null;
    }
  }

  private Build release(int number, String lastCall) {
    String added = number == 1 ? "" : "public record Added() implements Query {}";
    Build build =
        builds
            .compile(API.replace("// new queries", added), MACHINE.formatted(number, lastCall))
            .with("shop/V1.sql", "CREATE TABLE sales (c1 INTEGER)");
    for (int version = 2; version <= number; version++) {
      String sql = "ALTER TABLE sales RENAME COLUMN c%s TO c%s".formatted(version - 1, version);
      build = build.with("shop/V" + version + ".sql", sql);
    }
    return build;
  }

  @SuppressWarnings("unchecked") // see the sources
  private void start(Build build, String... settings) throws Exception {
    stop();
    running = build;
    Class<?> shop = builds.type(build, "Shop");
    var protocol =
        (Protocol<Object, Object, Object, Object>)
            builds.type(build, "Api").getField("PROTOCOL").get(null);
    var queries =
        (QueryHandler<TypedMachine<Object, Object>, Object, Object>)
            shop.getField("QUERIES").get(null);
    List<String> all = new ArrayList<>(List.of(settings));
    all.addAll(
        List.of(
            "--id=1",
            "--members=1=127.0.0.1:" + peerPort,
            "--remote.bind=127.0.0.1:0",
            "--management.bind=127.0.0.1:0",
            "--data-dir=" + directory.resolve("data"),
            "--node.request-timeout=60s",
            "--wal.segment-bytes=1MB"));
    var machine = (TypedMachine<Object, Object>) Builds.create(shop);
    server = BalsaServer.of(protocol, machine, queries).start(all.toArray(String[]::new));
    client = RemoteClient.builder(server.remoteAddress()).build(protocol);
    GroupWaits.awaitSettled(List.of(server.group().node()));
  }

  private Object record(String name) {
    return Builds.create(builds.type(running, "Api$" + name));
  }

  private static String text(CompletableFuture<?> answer) throws Exception {
    return answer.get(DEADLINE_SECONDS, SECONDS).toString();
  }

  private void add() throws Exception {
    assertThat(text(client.execute(record("Add")))).contains("added 1");
  }

  private String ask(String query) throws Exception {
    return text(client.query(record(query)));
  }

  private void raise(int version) throws Exception {
    server.group().node().raiseApplicationVersion(version).get(DEADLINE_SECONDS, SECONDS);
  }

  @Test
  void theOldJarAnswersWhatItCanDecodeUntilTheRaise() throws Exception {
    Build first = release(1, PREVIOUS);
    start(first);
    add();
    Build second = release(2, PREVIOUS).plus(builds.kept(1, first));
    start(second);
    add();
    assertThat(ask("Total")).contains("total 2 in 1 at version 1");
    assertThat(ask("Count")).contains("count 2 in 1");
    assertThat(text(client.watch(record("Count")).next())).contains("count 2 in 1");
    assertThat(text(client.watch(record("Total")).next())).contains("total 2 in 1");
    assertThat(ask("Added")).contains("new query in 2");

    raise(2);
    assertThat(ask("Count")).contains("count 2 in 2");
    start(release(3, PREVIOUS).plus(builds.kept(2, second)));
    add();
    assertThat(ask("Total")).contains("total 3 in 2 at version 2");
    assertThat(ask("Added")).contains("new query in 2");
  }

  @Test
  void aReportThatIsAddedLastAlsoRunsTheOldCode() throws Exception {
    String calls = PREVIOUS + ".withReport(Total.class, Shop::total)";
    start(release(1, calls));
    add();
    start(release(2, calls).plus(builds.kept(1, running)));
    assertThat(ask("Total")).contains("total 1 in 1");
  }

  @Test
  void anUrgentFixAnswersAtOnceAndCanBeKeptLater() throws Exception {
    Build first = release(1, PREVIOUS);
    start(first);
    add();
    String source = MACHINE.formatted(1, "").replace("\"count ", "\"fixed ");
    Build fix = first.plus(builds.compile(API, source)).plus(builds.kept(1, first));
    start(fix);
    assertThat(ask("Count")).contains("fixed 1");

    raise(2);
    start(first.plus(builds.kept(2, fix)));
    assertThat(ask("Count")).contains("fixed 1");
  }

  @Test
  void aHandlerThatTheNextReleaseCouldNotFindFailsTheFirstQuery() throws Exception {
    String source =
        MACHINE
            .formatted(1, PREVIOUS)
            .replace("final QueryHandler<Shop, Query, Answer> QUERIES", "final Object QUERIES");
    start(release(1, PREVIOUS).plus(builds.compile(API, source)));
    assertThatThrownBy(() -> ask("Count")).hasMessageContaining("one static final field");
  }

  @Test
  void anotherBuildStartsOnlyWithTheSettingOrInDevelopment() throws Exception {
    start(release(1, PREVIOUS));
    add();
    Build hotfix = release(1, PREVIOUS).with("fix.txt", "");
    String setting =
        "--node.accept-release=" + KeptRelease.idOf(builds.type(hotfix, "Shop")).hash();
    assertThatThrownBy(() -> start(hotfix)).hasMessageContaining(setting);
    assertThatThrownBy(() -> start(hotfix, "--node.accept-release=any"))
        .hasMessageContaining("balsa.node.accept-release");
    start(hotfix, setting);
    start(release(1, PREVIOUS), "--dev");
    add();
  }
}
