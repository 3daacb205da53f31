// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.ci.mixed.Releases;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs seeds on the merged classes; {@code .ci/mixed --help} explains the options. It is in the
 * simulator's package so that it can use the search and the summary of {@code simulate}.
 */
@NullMarked
@Command(name = "mixed")
public final class MixedSearch implements Callable<Integer> {
  private static final Duration HANG_TIMEOUT = Duration.ofMinutes(10);
  private static final int SEEDS_FOR_EVIDENCE = 20;
  private static final List<String> ALL = List.of("all");
  private static final String RELEASE = System.getProperty("balsa.release", "unknown");

  @Option(names = {"--seed", "--first-seed"})
  private long firstSeed = 1;

  @Option(names = "--seeds")
  private long seeds = 1;

  @Option(names = "--seconds")
  private long seconds;

  @Option(names = "--profile", split = ",")
  private List<String> profiles = ALL;

  @Option(names = "--duration")
  private long duration;

  @Option(names = "--until-failure")
  private boolean stopsAtFailure;

  @Option(names = "--trace")
  private boolean printsTrace;

  @Option(names = "--hashes")
  private boolean printsHashes;

  private final PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
  private final TimeShares shares;

  /** Empty if all profiles share the time. */
  private List<Profile> inTurn = List.of();

  /** Those that ran both releases, and were not vacuous. */
  private long conclusiveSeeds;

  private boolean hasFailed;

  private MixedSearch(long rotation) {
    shares = new TimeShares(rotation, System::nanoTime);
  }

  public static void main(String[] arguments) {
    // Searches with other arguments begin with other profiles.
    System.exit(new CommandLine(new MixedSearch(List.of(arguments).hashCode())).execute(arguments));
  }

  @Override
  public Integer call() throws InterruptedException {
    try {
      inTurn = profiles.equals(ALL) ? List.of() : profiles.stream().map(Profile::named).toList();
    } catch (IllegalArgumentException e) {
      System.err.println("mixed: " + e.getMessage());
      return CommandLine.ExitCode.USAGE;
    }
    long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    TimedSearch search =
        new TimedSearch(
            out, this::run, seed -> profile(seed).name(), this::replay, shares::onEnded);
    boolean hasPassed =
        search.run(
            firstSeed,
            1,
            seed -> mayStart(seed - firstSeed, end),
            seconds > 0 ? HANG_TIMEOUT.plusSeconds(seconds) : HANG_TIMEOUT.multipliedBy(seeds));
    return reportReleases() && hasPassed ? 0 : 1;
  }

  private boolean mayStart(long started, long endNanos) {
    if (stopsAtFailure && hasFailed) {
      return false;
    }
    if (seconds == 0) {
      return started < seeds;
    }
    // A short search may have time for only one seed, and must not fail by chance.
    return System.nanoTime() - endNanos < 0 || (lacksEvidence() && started < SEEDS_FOR_EVIDENCE);
  }

  private boolean lacksEvidence() {
    return Releases.MODE.equals("mixed") && conclusiveSeeds == 0 && !hasFailed;
  }

  private Profile profile(long seed) {
    return inTurn.isEmpty()
        ? shares.profileOf(seed)
        : inTurn.get((int) ((seed - firstSeed) % inTurn.size()));
  }

  private Subject subject(long seed) {
    Profile profile = profile(seed);
    Duration limit = Duration.ofSeconds(Math.max(60, seconds));
    return new Subject(
        profile,
        seed,
        duration > 0 ? Duration.ofSeconds(duration) : TimeShares.duration(profile, limit),
        null);
  }

  private SeedResult run(long seed) {
    Releases.beginSeed();
    long oldStarts = Releases.OLD.starts;
    long newStarts = Releases.NEW.starts;
    Subject subject = subject(seed);
    SeedResult result = subject.run(subject.faults(), printsTrace ? out::println : null);
    boolean ranBoth = Releases.OLD.starts > oldStarts && Releases.NEW.starts > newStarts;
    if (printsHashes) {
      out.println(seed + " " + result.traceHash());
    }
    if (result.violation() == null) {
      conclusiveSeeds += ranBoth && !result.isVacuous() ? 1 : 0;
    } else {
      hasFailed = true;
      out.println("at the end of seed " + seed + ", these were old: " + Releases.oldMachines());
    }
    return result;
  }

  private String replay(long seed) {
    Subject subject = subject(seed);
    return "replay with: .ci/mixed --release %s --run %s --seed %s --profile %s --duration %s"
        .formatted(
            RELEASE, Releases.MODE, seed, subject.profile().name(), subject.duration().toSeconds());
  }

  /** Returns false if a mixed search has passed without evidence. */
  private boolean reportReleases() {
    out.printf(
        "starts: old %s, new %s; calls of methods that differ: old %s, new %s;"
            + " seeds that passed with both releases %s%n",
        Releases.OLD.starts,
        Releases.NEW.starts,
        Releases.OLD.calls,
        Releases.NEW.calls,
        conclusiveSeeds);
    if (lacksEvidence()) {
      out.println("FAILED: each seed ran one release, or was vacuous; run more seeds");
      return false;
    }
    return true;
  }
}
