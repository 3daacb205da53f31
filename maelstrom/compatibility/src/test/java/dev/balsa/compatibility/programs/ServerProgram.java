// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.Protocol;
import dev.balsa.server.BalsaServer;
import dev.balsa.server.settings.Setting;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A {@link MemoryTotal} on {@code balsa-server}. It answers each line of its input with one line.
 *
 * <p>Arguments: {@code serve DIR ID MEMBER... [--FLAG...]}.
 */
public final class ServerProgram {
  /** The types and JSON forms that {@link Amount} lacks. */
  record Answer(
      Amount total,
      OffsetDateTime at,
      OffsetTime time,
      ZoneOffset offset,
      Year year,
      YearMonth month,
      MonthDay day,
      Period period,
      URI link,
      EnumSet<DayOfWeek> days,
      EnumMap<DayOfWeek, Double> byDay,
      Map<List<Integer>, Optional<Optional<String>>> byList) {
    static final Codec<Answer> CODEC = Codec.of(Answer.class);

    static Answer of(Amount total) {
      OffsetDateTime at = OffsetDateTime.parse("1969-07-20T20:17:40.5-05:30");
      return new Answer(
          total,
          at,
          at.toOffsetTime(),
          at.getOffset(),
          Year.from(at),
          YearMonth.from(at),
          MonthDay.from(at),
          Period.of(1, -2, 3),
          URI.create("urn:example:a"),
          EnumSet.of(DayOfWeek.SUNDAY, DayOfWeek.MONDAY),
          new EnumMap<>(Map.of(DayOfWeek.FRIDAY, Double.NaN)),
          Map.of(List.of(1, 2), Optional.of(Optional.empty())));
    }
  }

  private final BalsaServer<Amount, Long, MemoryTotal> server;

  private ServerProgram(BalsaServer<Amount, Long, MemoryTotal> server) {
    this.server = server;
  }

  public static void main(String[] arguments) throws IOException {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  public static void run(String[] arguments, InputStream in, PrintStream out) throws IOException {
    Protocol<Amount, Long, Long, Answer> protocol =
        new Protocol<>(Amount.CODEC, Codec.LONG, Codec.LONG, Answer.CODEC);
    try (var server =
        BalsaServer.of(protocol, new MemoryTotal(), (machine, query) -> Answer.of(machine.state()))
            .start(flags(arguments))) {
      serve(in, out, new ServerProgram(server)::answer);
    }
  }

  static String[] flags(String[] arguments) {
    Map<Boolean, List<String>> isFlag =
        Stream.of(arguments)
            .skip(3)
            .collect(Collectors.partitioningBy(word -> word.startsWith("--")));
    Stream<String> flags =
        Stream.of(
            "--data-dir=" + arguments[1],
            "--id=" + arguments[2],
            "--members=" + String.join(",", isFlag.get(false)),
            "--remote.bind=127.0.0.1:0",
            "--management.bind=127.0.0.1:0",
            "--metrics.per-group=true",
            "--metrics.per-peer=true",
            "--wal.segment-bytes=1MB");
    return Stream.concat(flags, isFlag.get(true).stream()).toArray(String[]::new);
  }

  static void serve(InputStream in, PrintStream out, Function<String[], Object> answers)
      throws IOException {
    BufferedReader input = new BufferedReader(new InputStreamReader(in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      try {
        out.println(answers.apply(line.split(" ", -1)));
      } catch (CompletionException e) {
        out.println(ServiceProgram.RETRY + e.getCause().toString().replace('\n', ' '));
      }
    }
  }

  private Object answer(String[] words) {
    TypedGroup<Amount, Long, MemoryTotal> group = server.group();
    TypedClient<Amount, Long> client = TypedClient.of(Amount.CODEC, group.node());
    return switch (words[0]) {
      case "groups" -> group.node().host().storedGroups();
      case "level" -> group.node().status().membership().featureLevel();
      case "installed" -> group.node().metrics().snapshotsInstalled.value();
      case "add-once" -> ServiceProgram.receipt(group.proposeOnce(words[1], Amount.of(1)));
      case "read" -> group.read(MemoryTotal::state).join().describe();
      case "snapshot" -> group.node().takeSnapshot().join();
      case "backup" -> backUp(pathIn(words));
      case "management" -> server.managementAddress();
      case "settings" ->
          Stream.of(Setting.values()).map(Setting::property).collect(Collectors.joining(" "));
      case "remote" -> server.remoteAddress();
      case "encode" -> HexFormat.of().formatHex(Answer.CODEC.encode(Answer.of(Amount.ZERO)));
      case "backup-index" -> indexOf(pathIn(words));
      case "max-bytes" -> {
        client.changeLimits(SessionLimits.DEFAULT.withMaxBytes(Long.parseLong(words[1]))).join();
        yield "ok";
      }
      case "open" -> client.openSession().join().id();
      case "zero-once" -> outcome(client.proposeOnce(words[1], Amount.of(0)));
      case "zero-in-session" ->
          outcome(client.proposeInSession(Long.parseLong(words[1]), 1, 0, Amount.of(0)));
      case "waits" -> group.node().condition().has(ReplicaCondition.Limit.NOT_FOUNDED);
      case "found" -> group.node().found(Duration.ofMinutes(1)).join();
      default -> throw new IllegalArgumentException("unknown request " + words[0]);
    };
  }

  /** The words after the first, because a path may contain blanks. */
  static Path pathIn(String[] words) {
    return Path.of(String.join(" ", Arrays.copyOfRange(words, 1, words.length)));
  }

  private String backUp(Path file) {
    try (BackupWriter writer = BackupWriter.to(file)) {
      server.group().node().backup(writer);
      return "ok";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String outcome(CompletableFuture<Applied<Long>> call) {
    try {
      return ServiceProgram.receipt(call);
    } catch (CompletionException e) {
      if (e.getCause() instanceof RejectedException rejection) {
        return rejection.reason().name();
      }
      throw e;
    }
  }

  /** Opening a backup verifies all of it. */
  private static long indexOf(Path file) {
    try (Backup backup = Backup.open(file)) {
      return backup.part(1).index();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
