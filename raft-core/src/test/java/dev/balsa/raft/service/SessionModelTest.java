// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Both kinds of machine agree with a plain model on any log, with restarts anywhere in it. */
class SessionModelTest {
  private static final int MAX_SESSIONS = 2;
  private static final int WINDOW = 3;
  private static final int TICKS_TO_LIVE = 9;

  enum Kind {
    OPEN,
    CLOSE,
    SEQUENCED,
    KEYED,
    PLAIN,
    TICKS,
    RESTART
  }

  record Step(Kind kind, int target, int acknowledged, int ahead, long amount) {}

  @Provide
  Arbitrary<List<Step>> steps() {
    List<Kind> kinds = new ArrayList<>(List.of(Kind.values()));
    kinds.addAll(Collections.nCopies(6, Kind.SEQUENCED));
    return Combinators.combine(
            Arbitraries.integers().between(0, kinds.size() - 1).map(kinds::get),
            Arbitraries.integers().between(0, 2),
            Arbitraries.integers().between(0, 3),
            Arbitraries.integers().between(1, WINDOW + 1),
            Arbitraries.longs().between(1, 2))
        .as(Step::new)
        .list()
        .ofMinSize(20)
        .ofMaxSize(80);
  }

  @Property(tries = 150)
  void machinesMatchTheModel(@ForAll("steps") List<Step> steps) throws IOException {
    Path file = Files.createTempFile("sessions", ".db");
    Files.delete(file);
    try {
      Model model = new Model(new Total.Durable(file));
      for (Step step : steps) {
        model.run(step);
      }
      assertThat(model.logs).allMatch(log -> log.machine.total() == model.total);
      assertThat(model.logs.get(1).snapshot()).isEqualTo(model.logs.get(0).snapshot());
    } finally {
      Files.deleteIfExists(file);
    }
  }

  private record Ran(long amount, long result, long index, long tick) {}

  private static final class Client {
    final Map<Long, Ran> ran = new HashMap<>();
    long acknowledged;
    long usedAtTick;
  }

  private static final class Model {
    /** The first never restarts. */
    final List<Log> logs;

    final List<Long> issued = new ArrayList<>(List.of(0L));
    final Map<Long, Client> sessions = new HashMap<>();
    final Map<Long, Ran> keys = new HashMap<>();
    long total;
    long tick;

    Model(Total durable) {
      logs =
          List.of(new Log(new Total.InMemory()), new Log(new Total.InMemory()), new Log(durable));
      expect(
          new Operation.Limits(
              SessionLimits.DEFAULT
                  .withMaxSessions(MAX_SESSIONS)
                  .withMaxUnacknowledged(WINDOW)
                  .withTimeToLive(Duration.ofSeconds(8))),
          "opened 0");
    }

    void run(Step step) throws IOException {
      long id = issued.get(Math.max(0, issued.size() - 1 - step.target()));
      byte[] payload = Log.amount(step.amount());
      switch (step.kind()) {
        case OPEN -> expect(new Operation.Open(), open());
        case CLOSE -> {
          sessions.remove(id);
          expect(new Operation.Close(id), "opened 0");
        }
        case SEQUENCED -> {
          long sequence = (long) step.acknowledged() + step.ahead();
          expect(
              new Operation.Sequenced(id, sequence, step.acknowledged(), payload),
              sequenced(sessions.get(id), sequence, step));
        }
        case KEYED ->
            expect(
                new Operation.Keyed("key" + step.target(), payload),
                once(keys, step.target(), step.amount()));
        case PLAIN -> expect(new Operation.Plain(payload), once(new HashMap<>(), 0, step.amount()));
        case TICKS -> {
          for (int i = 0; i < step.ahead() + step.target(); i++) {
            tick();
          }
        }
        case RESTART -> {
          logs.get(1).restart();
          logs.get(2).restart();
        }
      }
    }

    /** A tick that claims too much time, and a copy of it, count as one interval. */
    private void tick() {
      Operation tooLong = new Operation.Tick(1000 * tick, Long.MAX_VALUE);
      expect(tooLong, "opened 0");
      expect(tooLong, "opened 0");
      tick++;
      sessions.values().removeIf(client -> tick - client.usedAtTick >= TICKS_TO_LIVE);
      keys.values().removeIf(ran -> tick - ran.tick() >= TICKS_TO_LIVE);
    }

    private String open() {
      if (sessions.size() == MAX_SESSIONS) {
        return "LIMIT_REACHED";
      }
      Client client = new Client();
      client.usedAtTick = tick;
      sessions.put(nextIndex(), client);
      issued.add(nextIndex());
      return "opened " + nextIndex();
    }

    private String sequenced(Client client, long sequence, Step step) {
      if (client == null) {
        return "SESSION_EXPIRED";
      }
      client.usedAtTick = tick;
      client.acknowledged = Math.max(client.acknowledged, step.acknowledged());
      if (sequence <= client.acknowledged) {
        return "ALREADY_ACKNOWLEDGED";
      }
      return sequence > client.acknowledged + WINDOW
          ? "LIMIT_REACHED"
          : once(client.ran, sequence, step.amount());
    }

    private String once(Map<Long, Ran> history, long name, long amount) {
      Ran ran = history.get(name);
      if (ran == null) {
        total += amount;
        history.put(name, new Ran(amount, total, nextIndex(), tick));
        return total + " at index " + nextIndex();
      }
      return ran.amount() == amount
          ? ran.result() + " at index " + ran.index() + " (duplicate)"
          : "COMMAND_MISMATCH";
    }

    private long nextIndex() {
      return logs.get(0).index + 1;
    }

    private void expect(Operation operation, String expected) {
      for (Log log : logs) {
        Applied<Long> applied = log.apply(operation);
        String actual =
            operation instanceof Operation.Command
                ? applied.toString()
                : "opened " + applied.openedSession;
        assertThat(applied.rejection == null ? actual : applied.rejection.reason().name())
            .as("%s at index %s", operation, log.index)
            .isEqualTo(expected);
      }
    }
  }
}
