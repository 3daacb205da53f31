// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static dev.balsa.raft.waiting.Waits.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RaftNodeBuilder;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.StateCheck;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Migrations in a cluster on real sockets and files. */
@Tag("slow")
class RollingMigrationTest {
  private static final List<String> STEPS =
      List.of(
          "CREATE TABLE authors (id INTEGER PRIMARY KEY, email VARCHAR)",
          "CREATE TABLE posts (id INTEGER PRIMARY KEY, author INTEGER REFERENCES authors (id) ON DELETE CASCADE, body VARCHAR)",
          "CREATE TABLE drafts (body VARCHAR)");
  private static final String POSTS = "SELECT id, author, body FROM posts ORDER BY id";

  @TempDir Path root;
  private final Map<Integer, RaftNode<Applied<Long>>> nodes = new ConcurrentSkipListMap<>();
  private final Map<Integer, Scripted> machines = new TreeMap<>();
  private final Map<Integer, String> addresses = new TreeMap<>();
  private SqlDatabase database = SqlDatabase.sqlite();
  private Supplier<Scripted> code = () -> new Scripted(database, STEPS);

  /** As a load balancer does, a restart waits for the member's request and sends it no other. */
  private final ReentrantLock routing = new ReentrantLock(true);

  private final AtomicInteger written = new AtomicInteger();
  private int trailingEntries = 1_000_000;

  @AfterEach
  void stopAll() {
    List.copyOf(nodes.keySet()).forEach(this::stop);
  }

  private static Migration secondVersion(String cleanUp) {
    return Migration.sql(
        2,
        "ALTER TABLE posts ADD COLUMN size INTEGER",
        "UPDATE posts SET size = length(body)",
        cleanUp,
        "CREATE TABLE new_authors (id INTEGER PRIMARY KEY, email TEXT NOT NULL CONSTRAINT one_email UNIQUE)",
        "INSERT INTO new_authors SELECT id, email FROM authors",
        "DROP TABLE authors",
        "ALTER TABLE new_authors RENAME TO authors",
        "CREATE VIRTUAL TABLE words USING fts5(body, content='posts', content_rowid='id')",
        "INSERT INTO words (words) VALUES ('rebuild')",
        """
        CREATE TRIGGER post_added AFTER INSERT ON posts BEGIN
          UPDATE posts SET size = length(body) WHERE id = new.id;
          INSERT INTO words (rowid, body) VALUES (new.id, new.body);
        END""",
        "DROP TABLE drafts");
  }

  @Test
  void aServiceMigratesInARollingDeployUnderLoad() throws Exception {
    found();
    call(1, "INSERT INTO authors VALUES (1, 'ann@example.org'), (2, 'ann@example.org')");
    AtomicBoolean isDone = new AtomicBoolean();
    FutureTask<Void> load = new FutureTask<>(() -> writeUntil(isDone), null);
    new Thread(load).start();
    try {
      deploy(secondVersion("UPDATE authors SET email = lower(email)"));
      assertThatThrownBy(() -> raise(2))
          .cause()
          .hasMessageContainingAll("one_email", "duplicate key")
          .extracting(failure -> RaftException.from(failure).code())
          .isEqualTo(RefusedException.MIGRATION_REFUSED);
      for (int id : nodes.keySet()) {
        assertThat(rows(id, "SELECT name FROM pragma_table_info('posts')")).hasSize(3);
        assertThat(rows(id, "SELECT * FROM drafts")).isEmpty();
        assertThat(nodes.get(id).applicationVersion()).isEqualTo(1);
      }
      awaitWrites(load);
      nodes.get(2).backup(BackupWriter.to(root.resolve("before.tar")));

      deploy(secondVersion("DELETE FROM authors WHERE id = 2"));
      raise(3);
      awaitWrites(load);
      restart(1);
      awaitWrites(load);
    } finally {
      isDone.set(true);
    }
    load.get(DEADLINE_SECONDS, SECONDS); // no request has failed
    for (int id : nodes.keySet()) {
      assertMigrated(id, written.get());
    }
    assertThatThrownBy(() -> call(1, "INSERT INTO authors VALUES (3, 'ann@example.org')"))
        .hasMessageContaining("one_email");
    nodes.get(2).backup(BackupWriter.to(root.resolve("after.tar")));

    // One new member replays both raises from the log, and one installs a checkpoint.
    join(4);
    assertThat(nodes.get(4).status().firstIndex()).isEqualTo(1);
    compactLogs();
    join(5);
    assertThat(nodes.get(5).status().firstIndex()).isGreaterThan(1);
    assertMigrated(4, written.get());
    assertMigrated(5, written.get());
    assertAllAgree();

    stopAll();
    restore(6, "after.tar");
    assertMigrated(6, written.get());
    restore(7, "before.tar");
    int posts = rows(7, POSTS).size();
    assertThat(nodes.get(7).applicationVersion()).isEqualTo(1);
    raise(7);
    assertMigrated(7, posts);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void aFailedMigrationIsSkippedAndNewMembersFollow(String kind) throws Exception {
    database = kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
    found();
    call(1, "INSERT INTO authors VALUES (1, 'ann@example.org')");
    String addColumn = "ALTER TABLE authors ADD COLUMN age INTEGER DEFAULT 7";
    deploy(Migration.sql(2, addColumn, "DELETE FROM authors", "DROP TABLE missing"));
    assertThatThrownBy(() -> raise(1)).hasMessageContainingAll("trial", "DROP TABLE missing");
    // An earlier release logs the raise without a trial.
    var _ = nodes.get(1).propose(TypedControl.find(nodes.get(1)).orElseThrow().versionEntry(2));
    await(() -> nodes.values().stream().allMatch(node -> node.haltedEntry().isPresent()));
    long index = nodes.get(1).haltedEntry().orElseThrow().index();
    awaitServed(() -> nodes.get(1).skipEntry(index, Set.of()));
    for (int id : nodes.keySet()) {
      assertThat(rows(id, "SELECT * FROM authors")).containsExactly("1,ann@example.org");
    }

    // The new member installs a checkpoint from before the raise.
    deploy(Migration.sql(2, addColumn));
    compactLogs();
    join(4);
    raise(4);
    for (int id : nodes.keySet()) {
      assertThat(rows(id, "SELECT * FROM authors")).containsExactly("1,ann@example.org,7");
    }
    assertAllAgree();
  }

  @Test
  void anImportedFileStaysAtVersionOneUntilTheRaise() throws Exception {
    Path file = root.resolve("app.db");
    try (Sql plain = SqliteSpace.open(file, "")) {
      for (String step : STEPS) {
        plain.execute(step);
      }
      plain.execute("CREATE TABLE only_in_the_file (id INTEGER)");
      plain.execute("INSERT INTO authors VALUES (1, 'ann@example.org'), (2, 'ann@example.org')");
      plain.execute("INSERT INTO posts VALUES (1, 1, 'hello'), (2, 2, 'by the duplicate')");
      plain.commit();
    }
    code = () -> new Scripted(database, STEPS, secondVersion("DROP TABLE only_in_the_file"));
    nodes.put(1, builder(1).bootstrapFromState(Members.of("1=" + address(1)), file).start());
    assertThat(rows(1, POSTS)).hasSize(2);
    join(2);
    assertThatThrownBy(() -> raise(1)).hasMessageContaining("one_email");

    call(1, "DELETE FROM authors WHERE id = 2");
    raise(1);
    assertMigrated(1, 1);
    assertMigrated(2, 1);
  }

  private void assertMigrated(int id, int posts) throws Exception {
    assertThat(rows(id, "SELECT id FROM posts WHERE size = length(body)")).hasSize(posts);
    assertThat(rows(id, "SELECT rowid FROM words WHERE words MATCH 'hello'")).hasSize(posts);
    assertThat(rows(id, "SELECT * FROM authors")).containsExactly("1,ann@example.org");
    assertThat(rows(id, "SELECT name FROM sqlite_master WHERE name = 'drafts'")).isEmpty();
    assertThat(nodes.get(id).applicationVersion()).isEqualTo(2);
  }

  private void assertAllAgree() throws Exception {
    assertThat(nodes.get(1).checkState().get(DEADLINE_SECONDS, SECONDS).verdict())
        .isEqualTo(StateCheck.Verdict.EQUAL);
    assertThat(nodes.values()).allMatch(node -> node.state() == NodeState.RUNNING);
  }

  private void writeUntil(AtomicBoolean isDone) {
    while (!isDone.get()) {
      routing.lock();
      try {
        List<Integer> serving = new ArrayList<>(nodes.keySet());
        int id = written.get() + 1;
        call(
            serving.get(id % serving.size()),
            "INSERT INTO posts (id, author, body) VALUES (%s, 1, 'hello %s')".formatted(id, id));
        written.set(id);
      } catch (Exception e) {
        throw new AssertionError("a request has failed", e);
      } finally {
        routing.unlock();
      }
    }
  }

  private void awaitWrites(FutureTask<Void> load) throws Exception {
    int goal = written.get() + 10;
    await(() -> written.get() >= goal || load.isDone());
  }

  // ---------------------------------------------------------------- the cluster

  private String address(int id) throws IOException {
    if (!addresses.containsKey(id)) {
      addresses.put(id, FreePorts.address());
    }
    return addresses.get(id);
  }

  private Members founders() throws IOException {
    return Members.of("1=" + address(1), "2=" + address(2), "3=" + address(3));
  }

  private RaftNodeBuilder<Applied<Long>> builder(int id) throws IOException {
    machines.put(id, code.get());
    return RaftNode.<Applied<Long>>builder()
        .self(id)
        .preset()
        .options(options -> options.tick(Duration.ofMillis(50)).trailingEntries(trailingEntries))
        .machineDirectory(root.resolve(id + "/state"))
        .stateMachine(machines.get(id))
        .storage(Wal.in(WalConfig.of(root.resolve(id + "/log")).withSegmentBytes(1 << 20)))
        .transport(NettyTransport.builder().bind(address(id)).build());
  }

  private void found() throws Exception {
    for (int id = 1; id <= 3; id++) {
      nodes.put(id, builder(id).bootstrap(founders()).start());
    }
    awaitSettled(nodes.values());
    rows(1, POSTS);
  }

  private void deploy(Migration migration) throws Exception {
    code = () -> new Scripted(database, STEPS, migration);
    for (int id = 1; id <= 3; id++) {
      restart(id);
    }
  }

  private void restart(int id) throws Exception {
    stop(id);
    RaftNode<Applied<Long>> node = builder(id).bootstrap(founders()).start();
    awaitServed(() -> node.readIndex());
    nodes.put(id, node);
  }

  private void stop(int id) {
    RaftNode<?> node;
    routing.lock();
    try {
      node = nodes.remove(id);
    } finally {
      routing.unlock();
    }
    node.close();
  }

  private void join(int id) throws Exception {
    nodes.put(id, builder(id).join(address(1)).start());
    MembershipChange change = MembershipChange.none().addLearner(Member.of(id, address(id)));
    awaitServed(() -> nodes.get(1).requestMembershipChange(change));
    rows(id, POSTS);
  }

  private void compactLogs() throws Exception {
    trailingEntries = 0;
    for (int id = 1; id <= 3; id++) {
      restart(id);
      RaftNode<?> node = nodes.get(id);
      await(
          () -> {
            call(1, "DELETE FROM posts WHERE id < 0");
            node.takeSnapshot().get();
            return node.status().firstIndex() > 1;
          });
    }
  }

  private void restore(int id, String file) throws Exception {
    RaftNodeBuilder<Applied<Long>> builder =
        builder(id).bootstrap(Members.of(id + "=" + address(id)), "restore-" + id);
    builder.restore(Backup.open(root.resolve(file)));
    nodes.put(id, builder.start());
  }

  private void call(int id, String statement) throws Exception {
    TypedClient.of(Codec.STRING, nodes.get(id))
        .proposeOnce(UUID.randomUUID().toString(), statement)
        .get();
  }

  /** Repeats the call while a member is slow to answer the poll. */
  private void raise(int id) throws Exception {
    await(
        () -> {
          try {
            nodes.get(id).raiseApplicationVersion(2).get(DEADLINE_SECONDS, SECONDS);
            return true;
          } catch (ExecutionException e) {
            if (e.getCause() instanceof RefusedException refused
                && refused.code().isEmpty()
                && !refused.getMessage().contains("needs feature level")) {
              return false;
            }
            throw e;
          }
        });
  }

  private List<String> rows(int id, String select) throws Exception {
    Scripted machine = machines.get(id);
    return awaitServed(() -> nodes.get(id).read(() -> machine.rows(select)));
  }
}
