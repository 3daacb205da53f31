// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.raft.backup.UndoOptions.without;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.UndoShops.Journal;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.LoggedCommand;
import dev.balsa.raft.backup.LoggedCommand.Result.Kind;
import dev.balsa.raft.backup.UndoOptions;
import dev.balsa.raft.backup.UndoResult;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.rewind.OfflineReplay;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.testkit.Directories;
import dev.balsa.raft.wal.engine.LogInspector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class UndoTest {
  @TempDir Path directory;
  private RewindCluster cluster;
  private String kind = "heap";
  private int version = 1;
  private int outputs;
  private Path output;
  private final Journal live = new Journal(Set.of());
  private final List<String> progress = new ArrayList<>();

  private record Context(long clusterId, long group, MemberId member, Path directory)
      implements MachineContext {}

  private interface Call<T> {
    T on(OfflineReplay replay) throws IOException;
  }

  @BeforeEach
  void createCluster() {
    cluster = new RewindCluster(directory.resolve("live"));
  }

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  /**
   * The model is a plain replay in a machine whose {@code apply} does nothing for the removed and
   * the rejected commands.
   */
  @ParameterizedTest
  @CsvSource({"heap,1,8", "heap,2,8", "sqlite,5,3", "h2,6,2"})
  void equalsARunInWhichRemovedAndRejectedCommandsDidNothing(String kind, long seed, int rounds)
      throws IOException {
    this.kind = kind;
    Random random = new Random(seed);
    start();
    long firstStock = cluster.write("add 1");
    runRandomSteps(random);
    cluster.skip(cluster.halt());
    runRandomSteps(random);
    raise();
    runRandomSteps(random);
    cluster.close();

    List<LoggedCommand> history = history();
    assertThat(history)
        .extracting(command -> command.result().orElseThrow().kind())
        .containsAll(List.of(Kind.values()));
    Map<Long, String> listed = new TreeMap<>();
    for (LoggedCommand command : history) {
      LoggedCommand.Result result = command.result().orElseThrow();
      if (result.kind() == Kind.RETURNED || result.kind() == Kind.REJECTED) {
        listed.put(command.index(), withoutReason(result.toString()));
      }
    }
    assertThat(listed).isEqualTo(live.results);

    List<Long> ran = new ArrayList<>(live.results.keySet());
    assertThat(assertEqualsTheModel(List.of(firstStock))).isPositive();
    for (int round = 1; round < rounds; round++) {
      Collections.shuffle(ran, random);
      assertEqualsTheModel(ran.subList(0, 1 + random.nextInt(4)));
    }
  }

  /** Returns how many results have changed. */
  private int assertEqualsTheModel(List<Long> removed) throws IOException {
    long[] indexes = removed.stream().mapToLong(Long::longValue).toArray();
    UndoResult result = undo(without(indexes).acceptRejections().acceptChanges());
    String state = stateIn(output);

    Set<Long> inert = new HashSet<>(removed);
    live.results.keySet().stream()
        .filter(index -> live.results.get(index).equals(Journal.REJECTED))
        .forEach(inert::add);
    Journal model = new Journal(inert);
    long end = result.backup().parts().get(0).index() + 1;
    offline(model, each -> each.rewind(cluster.backups.subList(0, 1), end, next(), Instant.EPOCH));
    assertThat(state).as("without %s", removed).isEqualTo(stateIn(output));

    Map<Long, String> expected = new TreeMap<>(model.results);
    expected.entrySet().removeAll(live.results.entrySet());
    Map<Long, String> changes = new TreeMap<>();
    for (String line : Files.readAllLines(result.changeList())) {
      String[] columns = line.split("\t", -1);
      assertThat(columns[5]).isEqualTo(live.results.get(Long.valueOf(columns[0])));
      changes.put(Long.valueOf(columns[0]), withoutReason(columns[6]));
    }
    assertThat(changes).as("without %s", removed).isEqualTo(expected);
    long rejections = Collections.frequency(expected.values(), Journal.REJECTED);
    assertThat(result.changes())
        .isEqualTo(
            expected.isEmpty()
                ? List.of()
                : List.of(
                    new UndoResult.Changes(
                        "java.lang.String", expected.size() - rejections, rejections)));
    return expected.size();
  }

  private static String withoutReason(String result) {
    return result.startsWith(Journal.REJECTED) ? Journal.REJECTED : result;
  }

  private void runRandomSteps(Random random) throws IOException {
    List<Integer> steps = new ArrayList<>(Stream.iterate(0, n -> n + 1).limit(24).toList());
    Collections.shuffle(steps, random);
    for (int step : steps) {
      long member = 1L + random.nextInt(3);
      int name = random.nextInt(3);
      String command =
          switch (random.nextInt(5)) {
            case 0 -> "add " + (1 + name);
            case 1, 2 -> "hold " + name + " " + 400 * random.nextInt(4);
            default -> "pay " + name;
          };
      switch (step) {
        case 0 -> cluster.await(cluster.node(3).takeSnapshot());
        case 1 ->
            cluster.await(
                cluster.leader().transferLeadership(cluster.leader().self().id() % 3 + 1));
        case 2 -> cluster.backUp(member);
        case 3, 4, 5 -> cluster.tick(random.nextInt(10));
        case 6, 7, 8, 9, 10, 11 -> cluster.until(cluster.group(member).execute(command)::isDone);
        case 12, 13, 14 -> {
          // These share a time entry, so only the check before each command ends the hold.
          var unused = cluster.group(member).propose("hold " + name + " 0");
          unused = cluster.group(member).propose("peek");
          cluster.until(cluster.group(member).propose("pay " + name)::isDone);
        }
        case 15, 16 -> cluster.await(cluster.group(member).execute("add 1"));
        default -> cluster.until(cluster.group(member).proposeOnce(command, command)::isDone);
      }
    }
  }

  @Test
  void namesTheIndexAtWhichTheCommandRan() throws IOException {
    start();
    long first = cluster.write("add 1");
    cluster.write("add 1");
    setMaxBytes(1);
    cluster.until(cluster.group(1).proposeOnce("add 2", "add 2")::isDone);
    setMaxBytes(1 << 20);
    long admitted = cluster.write("add 2");
    long skipped = cluster.halt();
    cluster.skip(skipped);
    raise();
    cluster.close();

    assertRefused(without(indexOf(Kind.RETRY)), "ran at index " + first + ", so name that one");
    assertRefused(without(indexOf(Kind.NOT_RUN)), "LIMIT_REACHED", "ran at index " + admitted);
    assertRefused(without(first, skipped), "SKIPPED", "no attempt of this command has run");
    assertRefused(without(indexOf(Kind.RAISE)), "is not a command");
    assertRefused(without(admitted - 1), "is not a command");
    assertRefused(without(9999), "cannot remove index 9999");
    assertRefused(without(1, first), "needs an older backup");
  }

  @Test
  void refusesANewRejectionUnlessItIsAcceptedAndANewException() throws IOException {
    start();
    long first = cluster.write("add 1");
    long hold = cluster.write("hold a 9000");
    long second = cluster.write("add 2");
    long divide = cluster.write("divide");
    cluster.close();

    assertRefused(without(first), "the first at index " + hold, "1 now rejected");
    assertThat(output.resolveSibling("undone.tar.changes.txt")).content().contains("sold-out");
    assertThat(undo(without(first).acceptRejections()).changes())
        .containsExactly(new UndoResult.Changes("java.lang.String", 0, 1));
    assertRefused(without(second).acceptRejections(), "cannot apply index " + divide, "by zero");
    assertThat(undo(without(second, divide)).changes()).isEmpty();
  }

  @Test
  void refusesAMachineThatKeepsStateFromTheFirstReplay() throws IOException {
    start();
    cluster.write("add 1");
    long hold = cluster.write("hold a 9000");
    cluster.close();
    var machine = new UndoShops.OnHeap(version, new Journal(Set.of()));
    machine.restoresWithoutClearing = true;

    assertThatThrownBy(
            () ->
                offline(
                    machine,
                    each -> each.rewind(cluster.backups, without(hold), next(), Instant.EPOCH)))
        .hasMessageContaining("restoreState keeps a part of the earlier state");
    assertThat(output.getParent()).isEmptyDirectory();
  }

  @Test
  void refusesARaiseThatEndsDifferently() throws IOException {
    kind = "sqlite";
    start();
    cluster.write("add 150");
    long correction = cluster.write("add -100");
    raise();
    cluster.close();

    assertRefused(
        without(correction).acceptRejections(),
        "the raise at index %s ended at version 2".formatted(indexOf(Kind.RAISE)));
  }

  /** A removed command's row is larger than its result, and a null result is smaller. */
  @ParameterizedTest
  @ValueSource(ints = {1, 20})
  void aFullSessionTableStopsTheSameAttempts(int removedCount) throws IOException {
    start();
    setMaxBytes(16_000);
    long[] removed = new long[removedCount];
    for (int i = 0; i < removedCount; i++) {
      removed[i] = cluster.await(cluster.group(1).proposeOnce("add" + i, "add 1")).index();
    }
    boolean isFull = false;
    for (int i = 0; !isFull; i++) {
      var call = cluster.group(1).proposeOnce("peek" + i, removedCount == 1 ? "peek" : "add 0");
      isFull = cluster.await(call.handle((result, failure) -> failure != null));
    }
    cluster.until(cluster.group(1).proposeOnce("stopped", "add 7")::isDone);
    cluster.close();

    assertThat(undo(without(removed).acceptChanges()).changes())
        .singleElement()
        .returns(0L, each -> each.rejections());
    assertThat(stateIn(output)).contains("free=0");
  }

  @Test
  void aCleanStopConfirmsTheLastCommandAndAnUnconfirmedOneNeedsBefore() throws IOException {
    start();
    long bad = cluster.write("add 100");
    cluster.write("add 1");
    cluster.close();
    undo(without(bad).acceptChanges());
    assertThat(stateIn(output)).contains("free=1,");

    cluster.start(() -> UndoShops.of(kind, version, live));
    if (cluster.leader().self().id() != 3) {
      cluster.await(cluster.leader().transferLeadership(3));
    }
    cluster.write("add 2");
    cluster.stop(1);
    cluster.stop(2);
    long end = cluster.node(3).status().hardState().commit() + 1;
    var _ = cluster.group(3).propose("add 4");
    cluster.tick(1);
    cluster.close();

    assertRefused(without(bad), "its last 1 commands", "--before=" + end);
    assertThat(history().get(3).result()).isEmpty();
    undo(without(bad).before(end).acceptChanges());
    assertThat(stateIn(output)).contains("free=3,");
    assertThat(progress).anyMatch(line -> line.contains("1 commands from index " + end));
  }

  @Test
  void theHistoryOfAHaltedGroupListsEveryCommand() throws IOException {
    start();
    cluster.write("add 1");
    cluster.halt();
    cluster.close();

    assertThat(history())
        .extracting(command -> command.text() + " " + command.result())
        .containsExactly("add 1 Optional[returned 1]", "poison Optional.empty");
    assertThat(progress).anyMatch(line -> line.contains("injected"));
  }

  @Test
  void theResultIsNoBaseForAnotherRewindOfTheSameLog() throws IOException {
    start();
    long first = cluster.write("add 1");
    long second = cluster.write("add 2");
    cluster.close();
    undo(without(first).before(second));
    cluster.backups.set(0, output);

    assertRefused(without(second), "of another history");
  }

  @ParameterizedTest
  @ValueSource(strings = {"heap", "sqlite"})
  void passesOverABackupOfAnAbandonedHistoryThatEndsInTheSameEntry(String kind) throws IOException {
    this.kind = kind;
    start();
    cluster.close();
    Path common = cluster.backups.get(0);
    Directories.copy(directory.resolve("live"), directory.resolve("copy"));
    List<Path> ends = new ArrayList<>();
    for (String disks : List.of("live", "copy")) {
      cluster.close();
      cluster = new RewindCluster(directory.resolve(disks));
      cluster.backups.add(common);
      cluster.start(() -> UndoShops.of(kind, version, live));
      var _ = cluster.group(1).propose(disks.equals("live") ? "add 50" : "add 10");
      cluster.await(cluster.group(1).propose("add 1"));
      cluster.backUp(3);
      ends.add(cluster.backups.remove(1));
    }
    long bad = cluster.write("add 100");
    cluster.close();
    var abandoned = Backup.peek(ends.get(0));
    var own = Backup.peek(ends.get(1));
    assertThat(abandoned.index()).isEqualTo(own.index());
    assertThat(abandoned.lastEntries().split(" ", -1))
        .as("the term and the last entry")
        .startsWith(List.of(own.lastEntries().split(" ", -1)).subList(0, 2).toArray(String[]::new));

    cluster.backups.add(ends.get(0));
    undo(without(bad).acceptChanges());
    assertThat(stateIn(output)).containsAnyOf("free=11,", "stock|1|11");
    cluster.backups.remove(common);
    assertRefused(without(bad), "of another history");
  }

  private void start() throws IOException {
    cluster.start(() -> UndoShops.of(kind, version, live));
    cluster.backUp(2);
  }

  private void raise() throws IOException {
    version = 2;
    cluster.start(() -> UndoShops.of(kind, version, live));
    cluster.await(cluster.leader().raiseApplicationVersion(2));
    cluster.tick(5);
  }

  private void setMaxBytes(long bytes) {
    cluster.await(
        cluster.group(1).client().changeLimits(SessionLimits.DEFAULT.withMaxBytes(bytes)));
  }

  private <T> T offline(Journal journal, Call<T> call) throws IOException {
    return offline(UndoShops.of(kind, version, journal), call);
  }

  private <T> T offline(TypedMachine<String, Long> machine, Call<T> call) throws IOException {
    return new LogInspector(cluster.log(3))
        .read(log -> call.on(new OfflineReplay(log, machine, progress::add)));
  }

  private Path next() throws IOException {
    output = Files.createDirectory(directory.resolve("output" + outputs++)).resolve("undone.tar");
    return output;
  }

  private UndoResult undo(UndoOptions options) throws IOException {
    return offline(
        new Journal(Set.of()),
        each -> each.rewind(cluster.backups, options, next(), Instant.EPOCH));
  }

  private void assertRefused(UndoOptions options, String... messages) {
    assertThatThrownBy(() -> undo(options)).hasMessageContainingAll(messages);
    assertThat(output.getParent().toFile().list()).isSubsetOf("undone.tar.changes.txt");
  }

  private List<LoggedCommand> history() throws IOException {
    List<LoggedCommand> commands = new ArrayList<>();
    return offline(
        new Journal(Set.of()),
        each -> {
          each.history(cluster.backups, directory, 0, Long.MAX_VALUE, commands::add);
          return commands;
        });
  }

  private long indexOf(Kind outcome) throws IOException {
    return history().stream()
        .filter(command -> command.result().orElseThrow().kind() == outcome)
        .findFirst()
        .orElseThrow()
        .index();
  }

  /** The service's own state, the time and the version. */
  private String stateIn(Path file) throws IOException {
    Backup backup = Backup.open(file);
    TypedMachine<String, Long> machine = UndoShops.of(kind, version, new Journal(Set.of()));
    if (machine instanceof UndoShops.OnHeap shop) {
      backup.read(part -> (name, size, data) -> shop.restore(data));
      return List.of(shop.state(), shop.now(), shop.version()).toString();
    }
    Path files = Files.createTempDirectory(directory, "unpacked");
    backup.read(part -> (name, size, data) -> Files.copy(data, files.resolve(name)));
    try (UndoShops.InSql shop = (UndoShops.InSql) machine) {
      shop.open(new Context(backup.part(1).clusterId(), 1, new MemberId(1, 1), files));
      var rows = shop.describeState().lines().filter(row -> !row.matches("(?i)balsa_.*"));
      return List.of(rows.toList(), shop.now(), shop.version()).toString();
    }
  }
}
