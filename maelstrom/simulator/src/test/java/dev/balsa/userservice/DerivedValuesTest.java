// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Mapping;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.TypedSimulation;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Currency;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePVector;

/** Which values the simulator derives from records, and how a user replaces them. */
@Tag("slow")
class DerivedValuesTest {
  sealed interface Everything {}

  sealed interface Nested extends Everything {}

  record Primitives(boolean z, byte b, short s, char c, int i, long l, float f, Double d)
      implements Everything {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Others(String text, byte[] bytes, UUID id, URI uri, BigInteger big, BigDecimal price)
      implements Everything {}

  record Times(Instant at, Duration lease, Period period, ZoneOffset offset, Year year)
      implements Nested {}

  record Dates(LocalDate day, LocalTime time, LocalDateTime both, YearMonth month, MonthDay yearly)
      implements Nested {}

  record Offsets(OffsetDateTime at, OffsetTime time) implements Nested {}

  record Pair<A, B>(A first, B second) {}

  record Containers(
      List<Pair<String, Optional<Long>>> pairs,
      Map<DayOfWeek, Set<Pair<Integer, UUID>>> nested,
      SortedMap<String, Deque<Nested>> sorted,
      Set<byte[]> digests,
      EnumSet<DayOfWeek> days,
      EnumMap<DayOfWeek, Long> hours,
      TreePVector<String> vector)
      implements Everything {}

  record Grown(String name, @Since(2) long added) implements Everything {}

  @Since(2)
  record Later() implements Everything {}

  enum Signal implements Everything {
    START,
    STOP
  }

  record Price(Currency currency, int percent, String note) {
    Price {
      if (percent < 50 || percent > 100) {
        throw new IllegalArgumentException("percent: " + percent);
      }
    }
  }

  private static final Codec<Price> PRICES =
      Codec.of(
          Price.class,
          Mapping.of(
              Currency.class, String.class, Currency::getCurrencyCode, Currency::getInstance));

  /** Returns each command, so that later ones can reuse its values. */
  private static final class Echo<C> extends TypedStateMachine<C, C, Long> implements Versioned {
    private final transient Consumer<C> observer;
    private long count;

    Echo(Codec<C> codec, Consumer<C> observer) {
      super(codec, codec, Codec.LONG);
      this.observer = observer;
    }

    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    protected C apply(C command, long index) {
      observer.accept(command);
      count++;
      return command;
    }

    @Override
    protected Long state() {
      return count;
    }

    @Override
    protected void restoreState(Long state) {
      count = state;
    }
  }

  private static <C> TypedSimulation<C, C, Echo<C>> echo(Codec<C> codec, Consumer<C> observer) {
    return Simulation.of(() -> new Echo<>(codec, observer), codec);
  }

  private static TypedSimulation<Price, Price, Echo<Price>> prices(Consumer<Price> observer) {
    return echo(PRICES, observer).values(Currency.class, chance -> Currency.getInstance("EUR"));
  }

  @Test
  void everySupportedTypeIsSentAndPasses() {
    var simulation = echo(Codec.of(Everything.class), command -> {});
    SimulationReport report = simulation.checkWithoutFaults();

    assertThat(simulation.duration(Duration.ofSeconds(5)).run(1).violation()).isNull();
    assertThat(report.outcomes()).hasSize(10);
    assertThat(report.outcomes().values()).allMatch(counts -> counts.containsKey("succeeded"));
    assertThat(report.warnings()).isEmpty();
  }

  @Test
  void someValuesAreAwkward() {
    record Note(String text, long amount, List<Integer> tags) {}
    List<Note> notes = new ArrayList<>();
    echo(Codec.of(Note.class), notes::add).checkWithoutFaults();

    assertThat(notes.stream().map(Note::amount)).contains(0L, -1L, Long.MAX_VALUE, Long.MIN_VALUE);
    assertThat(notes.stream().map(note -> note.tags().size())).contains(0, 1, 30);
    assertThat(notes.stream().map(Note::text)).contains("");
    for (int cut = 1; cut <= 1_024; cut++) {
      int at = cut;
      assertThat(notes.stream().map(Note::text).filter(text -> text.length() > at))
          .as("an emoji at position %s", at)
          .anyMatch(text -> Character.isLowSurrogate(text.charAt(at)));
    }
  }

  @Test
  void aConstructorGetsOnlyWhatItAcceptsAndReplacementsApply() {
    List<Price> seen = new ArrayList<>();
    prices(seen::add)
        .values(String.class, chance -> "of the type")
        .values(Price.class, "note", chance -> "of the component")
        .checkWithoutFaults();

    assertThat(seen.stream().map(Price::note).distinct()).containsExactly("of the component");
    assertThat(seen.stream().map(Price::percent)).contains(50, 75, 100);
  }

  @Test
  void aMappingThatRejectsEverythingNamesTheRemedy() {
    assertThatIllegalArgumentException()
        .isThrownBy(echo(PRICES, price -> {})::check)
        .withMessageContainingAll("Currency in Price.currency", "values(Currency.class, chance");
  }

  @Test
  void wrongReplacementsAreRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> prices(price -> {}).values(Price.class, "rate", chance -> 1))
        .withMessage("Price has no component \"rate\"; name one of [currency, percent, note]");
    assertThatIllegalArgumentException()
        .isThrownBy(prices(price -> {}).values(Price.class, "percent", chance -> "all")::check)
        .withMessageContaining("returned all, which is no valid Integer for Price.percent");
    assertThatIllegalArgumentException()
        .isThrownBy(prices(price -> {}).values(Price.class, "note", chance -> null)::check)
        .withMessageContaining("returned null");
    assertThatIllegalArgumentException()
        .isThrownBy(prices(price -> {}).values(UUID.class, chance -> new UUID(0, 0))::check)
        .withMessageContaining("the values of UUID are replaced, but no derived command");
  }

  @Test
  void aCustomCodecPointsToTheWrittenForm() {
    Codec<Price> custom = Codec.of(PRICES::write, PRICES::read);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> echo(custom, price -> {}))
        .withMessageContainingAll("custom codec", "Simulation.of(machines, codec, chance ->");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> prices(price -> {}).queries((machine, query) -> 0, custom))
        .withMessageContainingAll("custom codec", "query(handler, chance ->");
  }

  @Test
  void aTypeThatIsAlwaysRejectedIsNamed() {
    Consumer<Everything> picky =
        command -> {
          if (command instanceof Grown grown && !grown.name().endsWith("@example.com")) {
            throw RejectedException.of("address", "no address");
          }
        };
    var simulation = echo(Codec.of(Everything.class), picky);

    assertThat(simulation.checkWithoutFaults().toString())
        .startsWith("Searched the machine alone")
        .contains("Warning: Grown is always rejected", "with values(record, name");
  }

  @Test
  void aFailureWithHalfAnEmojiIsReportedWithAllComponents() {
    record Note(String text, boolean isUrgent) {}
    Consumer<Note> cutting =
        note -> {
          if (note.text().length() > 300 && Character.isLowSurrogate(note.text().charAt(300))) {
            throw new IllegalStateException(note.text().substring(299, 300));
          }
        };

    assertThatThrownBy(echo(Codec.of(Note.class), cutting)::checkWithoutFaults)
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContainingAll(" times}", "isUrgent=", "details in");
  }

  @Test
  void aForgottenBranchFailsInOneStep() {
    Consumer<Everything> forgetful =
        command -> {
          if (command == Signal.STOP) {
            throw new IllegalStateException("unknown command");
          }
        };

    assertThatThrownBy(echo(Codec.of(Everything.class), forgetful)::checkWithoutFaults)
        .hasMessageContainingAll("STOP -> throws", "unknown command");
  }
}
