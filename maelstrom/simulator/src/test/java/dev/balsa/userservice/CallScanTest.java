// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.simulator.lint.CallScan;
import dev.balsa.raft.simulator.lint.Warnings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.SimpleDateFormat;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Random;
import java.util.Scanner;
import java.util.TimeZone;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The scan reports the local inputs that replicated code can reach, and no others. */
@SuppressWarnings({"JavaTimeDefaultTimeZone", "StringCaseLocaleUsage", "unused"}) // the mistakes
class CallScanTest {
  private static List<String> scan(Desk machine, String... allowed) {
    Warnings warnings = new Warnings();
    Arrays.stream(allowed).forEach(warnings::allow);
    CallScan.scan(machine, warnings);
    return warnings.drain().stream().map(text -> text.substring(0, text.indexOf('\n'))).toList();
  }

  static class Direct extends Desk.Expiring {
    @Override
    long nextNumber() {
      return List.of(
              LocalDate.now(),
              UUID.randomUUID(),
              new Random(),
              "i".toUpperCase(),
              "%.2f %s".formatted(0.5, "EUR"))
          .size();
    }

    @Override
    public void onTime(Instant now) {
      tickets = now.atZone(ZoneId.systemDefault()).getHour();
    }
  }

  @Test
  void findsEachKindOfInput() {
    assertThat(scan(new Direct()))
        .containsExactlyInAnyOrder(
            "Direct.nextNumber calls LocalDate.now",
            "Direct.nextNumber calls UUID.randomUUID",
            "Direct.nextNumber calls new Random",
            "Direct.nextNumber calls String.toUpperCase",
            "Direct.nextNumber calls String.formatted",
            "Direct.onTime calls ZoneId.systemDefault");
  }

  @Test
  void allowsByCallerOrCalleeOrBoth() {
    assertThat(scan(new Direct(), "Direct.nextNumber", "Direct"))
        .containsExactly("Direct.onTime calls ZoneId.systemDefault");
    assertThat(scan(new Direct(), "new Random", "Direct.nextNumber calls LocalDate.now"))
        .hasSize(4);
  }

  static class Configured extends Desk {
    static final long CAP = Long.getLong("cap", 5);
    final long floor;

    Configured() throws IOException {
      Properties settings = new Properties();
      if (tickets > 0) {
        try (var in = Files.newInputStream(Path.of("settings"))) {
          settings.load(in);
        }
      }
      floor = Long.parseLong(settings.getProperty("floor", "0"));
    }

    @Override
    long nextNumber() {
      if (Boolean.getBoolean("closed")) {
        System.out.println("closed");
        throw new IllegalStateException();
      }
      if (Integer.getInteger("frozen") != null) {
        System.out.println("frozen");
      } else {
        tickets++;
      }
      String region = System.getenv("REGION");
      System.out.println(region);
      return Files.exists(Path.of("generous")) ? CAP : floor + region.length();
    }
  }

  @Test
  void findsTheEnvironmentPropertiesAndFiles() throws IOException {
    assertThat(scan(new Configured()))
        .containsExactlyInAnyOrder(
            "the initializer of Configured calls Long.getLong",
            "new Configured calls Files.newInputStream",
            "Configured.nextNumber calls Boolean.getBoolean",
            "Configured.nextNumber calls Integer.getInteger",
            "Configured.nextNumber calls System.getenv",
            "Configured.nextNumber calls Files.exists");
  }

  static class Verbose extends Desk {
    static final boolean DEBUG = Boolean.getBoolean("debug");
    final String host = System.getenv("HOSTNAME");
    final String exportDirectory = System.getProperty("java.io.tmpdir");
    final List<String> rates = new ArrayList<>(Integer.getInteger("capacity", 16));

    @Override
    long nextNumber() {
      if (DEBUG) {
        String text = "a ticket on " + host;
        IO.println(text);
      }
      long number = ++tickets;
      String user = System.getProperty("user.name");
      LoggerFactory.getLogger(Verbose.class).info("{} {} {}", user, System.getenv("POD"), number);
      announce();
      try (var out = Files.newBufferedWriter(Path.of(System.getProperty("audit")))) {
        out.write("a ticket");
      } catch (IOException e) {
        throw new IllegalStateException(e);
      }
      try {
        rates.add(read(Path.of(Verbose.class.getResource("rates").toURI())));
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
      return number;
    }

    void announce() {
      if (System.getenv("QUIET") != null) {
        return;
      }
      try {
        Files.writeString(Path.of("tickets.log"), "a ticket");
      } catch (IOException e) {
        System.err.println("no log");
      }
    }

    static String read(Path file) throws IOException {
      return Files.readString(file);
    }
  }

  @Test
  void loggingResourcesAndSettingsThatApplyDoesNotUseAreExempt() {
    assertThat(scan(new Verbose())).isEmpty();
  }

  static class Branching extends Verbose {
    @Override
    long nextNumber() {
      if (waiting.size() > 9) {
        System.err.println("full on " + host);
        throw new IllegalStateException();
      }
      if (tickets > 2) {
        if (DEBUG) {
          waiting.keySet().forEach(this::audit);
        }
        tickets++;
        if (DEBUG) {
          StringBuilder text = new StringBuilder();
          for (int i = 0; i < tickets; i++) {
            text.append(i);
          }
          audit(text.toString());
        }
      } else {
        tickets += 2;
      }
      for (String name : waiting.keySet()) {
        audit(name + host);
        if (System.getProperty(name) != null) {
          audit("skipped");
          continue;
        }
        tickets++;
      }
      return tickets;
    }

    void audit(String text) {
      System.err.println(text);
    }
  }

  @Test
  void loggingInBranchesLoopsAndHelpersIsExempt() {
    assertThat(scan(new Branching()))
        .containsExactly("Branching.nextNumber calls System.getProperty");
  }

  sealed interface Offer {
    boolean isValid();
  }

  record Coupon(String code, Instant end) implements Offer {
    Coupon {
      code = code.toLowerCase();
    }

    static Coupon onAClient() {
      return new Coupon("a", Instant.now());
    }

    @Override
    public boolean isValid() {
      return Instant.now().isBefore(end);
    }
  }

  static class Helper implements Comparator<Offer> {
    static final ZoneId ZONE = ZoneId.systemDefault();

    @Override
    public int compare(Offer one, Offer other) {
      return Locale.getDefault().hashCode();
    }
  }

  static class Indirect extends Desk {
    final List<Offer> offers = new ArrayList<>();
    final LongSupplier clock = System::nanoTime;

    @Override
    long nextNumber() {
      offers.sort(new Helper());
      offers.removeIf(offer -> Math.random() < Helper.ZONE.hashCode());
      return offers.stream().filter(Offer::isValid).count();
    }
  }

  @Test
  void followsLambdasMethodReferencesHelpersAndInitializers() {
    assertThat(scan(new Indirect()))
        .containsExactlyInAnyOrder(
            "new Indirect calls System.nanoTime",
            "Indirect.nextNumber calls Math.random",
            "Helper.compare calls Locale.getDefault",
            "the initializer of Helper calls ZoneId.systemDefault",
            "new Coupon calls String.toLowerCase",
            "Coupon.isValid calls Instant.now");
  }

  static class Constants extends Desk {
    static final Random OF_CLIENTS = new Random();
    static final long STARTED = System.nanoTime();
    static final long DERIVED = STARTED + 1;
    static final List<Double> WEIGHTS = new ArrayList<>();

    static {
      WEIGHTS.add(Math.random());
    }

    static final List<String> NAMES = List.of();
    static final UUID PROCESS = UUID.randomUUID();
  }

  static class Reading extends Constants {
    static final UUID OWN = UUID.randomUUID();

    @Override
    long nextNumber() {
      return DERIVED + WEIGHTS.size();
    }
  }

  @Test
  void followsOnlyTheStaticFieldsThatAreReadAlsoInheritedOnes() {
    assertThat(scan(new Reading()))
        .containsExactlyInAnyOrder(
            "the initializer of Constants calls System.nanoTime",
            "the initializer of Constants calls Math.random");
  }

  interface Numbers {
    long next();
  }

  record ClockNumbers(Clock clock) implements Numbers {
    @Override
    public long next() {
      return clock.millis();
    }
  }

  static class Injected extends Desk {
    final Numbers numbers;

    Injected(Numbers numbers) {
      this.numbers = numbers;
    }

    @Override
    long nextNumber() {
      return numbers.next();
    }
  }

  @Test
  void followsWhatIsInjected() {
    assertThat(scan(new Injected(new ClockNumbers(Clock.systemUTC()))))
        .containsExactly("ClockNumbers.next calls Clock.millis");
    assertThat(scan(new Injected(System::nanoTime)))
        .containsExactly("CallScanTest.followsWhatIsInjected calls System.nanoTime");
  }

  static class Dated extends Desk.Expiring {
    Clock clock = Clock.fixed(Instant.EPOCH, ZoneOffset.UTC);

    @Override
    long nextNumber() {
      return LocalDate.now(clock).toEpochDay();
    }
  }

  @Test
  void ignoresAClockThatTheMachineDerivesItself() {
    class Adapting extends Desk.Expiring {
      final InstantSource time = this::now;

      @Override
      long nextNumber() {
        return time.millis();
      }
    }
    assertThat(scan(new Dated())).isEmpty();
    assertThat(scan(new Adapting())).isEmpty();
  }

  @Test
  void aFixedClockHidesNoOtherClock() {
    class Given extends Dated {
      Given(Clock given) {
        clock = given;
      }
    }
    class Creating extends Dated {
      @Override
      public void onTime(Instant now) {
        tickets = InstantSource.system().millis();
      }
    }
    Dated assigned = new Dated();
    assigned.clock = Clock.systemUTC();

    assertThat(scan(assigned)).containsExactly("Dated.nextNumber calls LocalDate.now");
    assertThat(scan(new Given(new Dated().clock)))
        .containsExactly("Dated.nextNumber calls LocalDate.now");
    assertThat(scan(new Creating())).containsExactly("Creating.onTime calls InstantSource.system");
  }

  enum Source {
    LOCAL(System.nanoTime());

    final long start;

    Source(long start) {
      this.start = start;
    }

    long start() {
      return start;
    }
  }

  static class Hidden extends Desk {
    static final ThreadLocal<Random> RANDOM =
        new ThreadLocal<>() {
          @Override
          protected Random initialValue() {
            return new Random();
          }
        };

    final List<Source> sources = new ArrayList<>();

    @Override
    long nextNumber() {
      return List.of(
              RANDOM.get(),
              sources.get(0).start(),
              "%.1f%s".formatted(0.5, "%"),
              String.format("%.1f %s", 0.5, String.format("(%s)", tickets)),
              new DateTimeFormatterBuilder().appendPattern("MMM").toFormatter())
          .size();
    }
  }

  @Test
  void followsOverridesEnumConstantsAndNestedFormats() {
    assertThat(scan(new Hidden()))
        .containsExactlyInAnyOrder(
            "Hidden.initialValue calls new Random",
            "the initializer of Source calls System.nanoTime",
            "Hidden.nextNumber calls String.formatted",
            "Hidden.nextNumber calls String.format",
            "Hidden.nextNumber calls DateTimeFormatterBuilder.toFormatter");
  }

  static class Healthy extends Direct {
    @Override
    long nextNumber() {
      LoggerFactory.getLogger(Healthy.class).info("at {}", now());
      new SimpleDateFormat("MMM", Locale.ROOT).setTimeZone(TimeZone.getTimeZone("UTC"));
      return List.of(
              new Random(tickets),
              new Scanner("1").useLocale(Locale.ROOT).nextDouble(),
              new DateTimeFormatterBuilder().appendPattern("yyyyMMdd_HH'h'Z").toFormatter(),
              "i".toUpperCase(Locale.ROOT),
              "%s of %s".formatted(tickets, "all"),
              String.format(Locale.ROOT, "%d", 1),
              DateTimeFormatter.ofPattern("yyyy-MM-dd"))
          .size();
    }

    @Override
    public void onTime(Instant now) {
      tickets = now.atZone(ZoneOffset.UTC).getHour();
    }

    static Command onAClient() {
      return new Join(UUID.randomUUID().toString());
    }
  }

  @Test
  void ignoresDeterministicCallsLibrariesAndCodeThatIsNotReached() {
    assertThat(scan(new Healthy())).isEmpty();
  }
}
