// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import com.sun.management.OperatingSystemMXBean;
import dev.balsa.raft.node.BalsaRelease;
import dev.balsa.raft.simulator.Faults;
import dev.balsa.raft.simulator.Profile;
import dev.balsa.raft.simulator.SeedResult;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationReport;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.search.Minimizer;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The command line of the simulator: runs seeds and says what it found. Its exit status is 0 if no
 * promise was broken, 1 if one was, 2 if it was called wrongly, and 3 if every seed is undecided.
 */
@Command(
    name = "simulate",
    description = {
      "Runs simulated clusters of real members, on which everything fails that can, and checks after"
          + " each event that Raft's promises hold."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Simulate.Version.class,
    sortOptions = false,
    exitCodeListHeading = "%nExit status:%n",
    exitCodeList = {
      "0:no promise was broken",
      "1:one was, or files failed",
      "2:wrong usage",
      "3:unknown, because every seed is undecided"
    })
public final class Simulate implements Callable<Integer> {
  private static final int BROKEN = 1;
  private static final int USAGE = 2;
  private static final int UNKNOWN = 3;
  private static final int MAX_JOBS = 1_024;
  private static final int MAX_MINUTES = 99_999;

  /** A seed takes seconds, so one that runs this long after the end of a search hangs. */
  private static final Duration HANG_TIMEOUT = Duration.ofMinutes(10);

  private static final String EACH_IN_TURN = "all";

  private static final long SAVE_EVERY_NANOS = 5_000_000_000L;
  private static final OperatingSystemMXBean PROCESS =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

  /** One seed, or many. */
  static final class Which {
    @Option(names = "--seed", description = "Run this seed; ends with its trace hash.")
    private Long seed;

    @Option(names = "--seeds", description = "Run so many seeds; ends with one line of counts.")
    private Long seeds;

    @Option(
        names = "--minutes",
        description =
            "Start seeds for so many minutes, and continue after a failure; ends with the counts of seeds, failures and exemptions.")
    private Integer minutes;

    @Option(names = "--profiles", description = "List the profiles: name, size and faults.")
    private boolean profiles;
  }

  @Spec private CommandSpec spec;

  @ArgGroup(multiplicity = "1")
  private Which which;

  @Option(names = "--first-seed", defaultValue = "1", description = "The first of many seeds (1).")
  private long firstSeed;

  @Option(
      names = "--jobs",
      defaultValue = "1",
      description = "How many seeds run at once, a thread each (1). The results are the same.")
  private int jobs;

  @Option(
      names = "--profile",
      defaultValue = "swarm",
      description =
          "The faults to inject: a name from --profiles (swarm); all: each profile in"
              + " turn, seed by seed.")
  private String profileName;

  @Option(
      names = "--duration",
      description =
          "How many virtual seconds of faults each seed has (60; of some profiles more)."
              + " At most 300 count with shards.")
  private Long duration;

  @Option(
      names = "--state-machine",
      paramLabel = "CLASS",
      description =
          "Simulate this Service or ShardedService, or this StateMachine alone, instead of a ledger of the"
              + " simulator's own.")
  private String className;

  @Option(
      names = "--classpath",
      defaultValue = "",
      paramLabel = "PATH",
      description = "Where CLASS and what it needs are: directories and jars, as java -cp has it.")
  private String classPath;

  @Option(names = "--preset", description = "Run CLASS with the preset in every seed.")
  private boolean preset;

  @Option(
      names = "--wide",
      description =
          "Add the wide workload: backups, recoveries, late and repeated requests and more. The built-in services of shards and mixed always have it.")
  private boolean wide;

  /** Null unless this is a timed search of all profiles. */
  private TimeShares shares;

  @Option(
      names = "--feature-level",
      paramLabel = "LEVEL",
      description =
          "Start all hosts limited to this feature level, then upgrade them and raise it. The built-in services of shards and mixed draw one by default.")
  private Integer featureLevel;

  @Option(names = "--hashes", description = "Print the trace hash of each of --seeds.")
  private boolean hashes;

  @Option(names = "--trace", description = "Print every event of --seed.")
  private boolean trace;

  @Option(
      names = "--minimize",
      description = "Leave out of the faults of a seed that fails what is not needed to fail.")
  private boolean minimize;

  @Option(
      names = "--marks",
      description =
          "After the counts, list each rare situation and in how many seeds it came about.")
  private boolean marks;

  @Option(
      names = "--pairs",
      description = "After the counts, list for each feature the fault kinds that it never met.")
  private boolean pairs;

  @Option(names = "--json", description = "Print the counts as JSON.")
  private boolean json;

  @Option(
      names = "--resume",
      paramLabel = "FILE",
      description = "Keep in FILE how far --seeds is, and go on from there.")
  private Path resume;

  /** Those that are simulated; one after the other, if there are several. */
  private List<Profile> profiles;

  /** What is simulated instead of the ledger; null if nothing is. */
  private UserCode subject;

  /** The marks that count as coverage; any other is reported with its seed. */
  private final List<String> expectedMarks;

  private Simulate(List<String> expectedMarks) {
    this.expectedMarks = expectedMarks;
  }

  public static void main(String[] arguments) {
    PrintWriter out = new PrintWriter(System.out, false);
    PrintWriter err = new PrintWriter(System.err, true);
    int status = run(out, err, arguments);
    out.flush();
    System.exit(status);
  }

  /** Runs a command line; returns its exit status. */
  static int run(PrintWriter out, PrintWriter err, String... arguments) {
    return run(SimulationReport.allMarks(), out, err, arguments);
  }

  static int run(
      List<String> expectedMarks, PrintWriter out, PrintWriter err, String... arguments) {
    CommandLine line = new CommandLine(new Simulate(expectedMarks)).setOut(out).setErr(err);
    line.setParameterExceptionHandler(
        (misuse, given) -> {
          err.println("simulate: " + misuse.getMessage());
          err.println("try: simulate --help");
          return USAGE;
        });
    line.setExecutionExceptionHandler(
        (failure, command, parsed) -> {
          if (failure instanceof IOException) {
            err.println("simulate: " + failure.getMessage());
          } else {
            failure.printStackTrace(err);
          }
          return BROKEN;
        });
    return line.execute(arguments);
  }

  /** The version of the jar that this runs from. */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"simulate " + BalsaRelease.CURRENT};
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    check();
    if (which.profiles) {
      for (Profile each : Profile.all()) {
        out().printf("%-29s %d members: %s%n", each.name(), each.members(), each.story());
      }
      return 0;
    }
    if (which.minutes != null) {
      return search(Duration.ofMinutes(which.minutes));
    }
    return which.seed != null ? one(which.seed) : many();
  }

  private void check() throws IOException {
    try {
      profiles =
          profileName.equals(EACH_IN_TURN) ? Profile.all() : List.of(Profile.named(profileName));
      if (featureLevel != null) {
        // Throws for a level or profile that does not fit.
        profiles.forEach(each -> each.faults().fromFeatureLevel(featureLevel));
      }
      subject = className == null ? null : UserCode.load(classPath, className, preset);
    } catch (IllegalArgumentException e) {
      throw misuse(e.getMessage());
    }
    boolean isSharded = subject != null && subject.isSharded();
    List<Faults> faults = profiles.stream().map(Profile::faults).toList();
    require(
        subject == null || !faults.stream().allMatch(Faults::playsOperator),
        "the operator profiles run a state machine of their own; omit --state-machine");
    require(
        !preset || subject != null,
        "--preset needs --state-machine; the profile mixed draws it by itself");
    require(
        !isSharded
            || faults.stream().allMatch(each -> !each.playsOperator() && each.focus().isEmpty()),
        "a ShardedService cannot run the operator and focused profiles; use shards or mixed");
    require(duration == null || duration >= 1, "--duration is at least 1");
    require(which.seeds == null || which.seeds >= 1, "--seeds is at least 1");
    require(
        which.minutes == null || (which.minutes >= 1 && which.minutes <= MAX_MINUTES),
        "--minutes must be 1 to " + MAX_MINUTES + ", but is " + which.minutes);
    require(
        which.minutes == null || !(json || marks || minimize),
        "--json, --marks and --minimize do not go with --minutes; use --seeds or --seed");
    require(jobs >= 1 && jobs <= MAX_JOBS, "--jobs is from 1 to " + MAX_JOBS);
    require(!trace || which.seed != null, "--trace goes with --seed");
    require(!pairs || which.seeds != null, "--pairs goes with --seeds");
    require(!hashes || which.seeds != null, "--hashes goes with --seeds");
    require(classPath.isEmpty() || className != null, "--classpath goes with --state-machine");
    require(resume == null || which.seeds != null, "--resume goes with --seeds");
  }

  private void require(boolean holds, String rule) {
    if (!holds) {
      throw misuse(rule);
    }
  }

  private ParameterException misuse(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  private PrintWriter out() {
    return spec.commandLine().getOut();
  }

  private PrintWriter err() {
    return spec.commandLine().getErr();
  }

  /** What goes wrong in this seed. */
  private Profile profile(long seed) {
    return shares != null
        ? shares.profileOf(seed)
        : profiles.get(Math.floorMod(seed, profiles.size()));
  }

  private Duration duration(Profile profile) {
    if (duration != null) {
      return Duration.ofSeconds(duration);
    }
    return shares == null
        ? profile.duration()
        : TimeShares.duration(profile, Duration.ofMinutes(which.minutes));
  }

  static BuiltIn builtIn(Profile profile, long seed) {
    if (profile.name().equals("mixed")
        || profile.name().startsWith("dead-host")
        || profile.name().startsWith("useless-voters")) {
      return BuiltIn.with(profile.faults().features(seed));
    }
    if (profile.name().equals("apply-overload")) {
      return seed % 4 == 0 ? BuiltIn.PLAIN : BuiltIn.SESSIONS;
    }
    if (profile.faults().focus().equals("durable")) {
      return BuiltIn.DURABLE;
    }
    if (profile.faults().focus().equals("sessions")) {
      return seed % 2 == 0 ? BuiltIn.SESSIONS : BuiltIn.DURABLE;
    }
    return profile.name().startsWith("swarm") || profile.faults().hasRepair()
        ? BuiltIn.inSwarm(seed)
        : BuiltIn.PLAIN;
  }

  private Faults faults(long seed) {
    Faults faults = wide ? subject(seed).faults().wide() : subject(seed).faults();
    return featureLevel == null ? faults : faults.fromFeatureLevel(featureLevel);
  }

  private Subject subject(long seed) {
    return new Subject(profile(seed), seed, duration(profile(seed)), subject);
  }

  // ---------------------------------------------------------------- one seed

  private int one(long seed) throws IOException {
    SeedResult result = subject(seed).run(faults(seed), trace ? out()::println : null);
    reportUnexpectedMarks(result.marks(), mark -> seed);
    int status = 0;
    if (result.violation() == null) {
      SimulationReport report = SimulationReport.NONE.plus(result);
      out().println(report);
      status = statusWithoutViolation(report);
    } else {
      status = tellViolation(result);
    }
    out().println("trace hash " + result.traceHash());
    return status;
  }

  /** As in {@link Simulation#check}, a run in which no history was checked does not pass. */
  private int statusWithoutViolation(SimulationReport report) {
    if (report.undecided() == 0) {
      return 0;
    }
    err()
        .printf(
            "simulate: the search for a valid order of operations gave up in %s of %s seeds, so their histories may be wrong; override Model.key and Model.isReadOnly, or use a shorter --duration%n",
            report.undecided(), report.seeds());
    return report.undecided() == report.seeds() ? UNKNOWN : 0;
  }

  /** Says what is broken, writes down how it came about, and how to see it again. */
  private int tellViolation(SeedResult result) throws IOException {
    Path file = Simulation.write(result);
    out().println("seed " + result.seed() + ": " + Verdict.summary(result.violation()));
    out().println("the last events are in " + file);
    if (minimize) {
      out().println("the shortest schedule is in " + minimize(result));
    }
    out().println(replayHint(result.seed()));
    return BROKEN;
  }

  private String replayHint(long seed) {
    Profile profile = profile(seed);
    return String.format(
        Locale.ROOT,
        "replay with: %s --seed %d --profile %s --duration %d%s",
        System.getProperty("balsa.simulate", "maelstrom/bin/simulate"),
        seed,
        profile.name(),
        duration(profile).toSeconds(),
        subjectOptions() + (wide ? " --wide" : "") + levelOption());
  }

  private String levelOption() {
    return featureLevel == null ? "" : " --feature-level " + featureLevel;
  }

  /** Names a seed for each mark that is impossible by the rules, or too rare to be expected. */
  private void reportUnexpectedMarks(Set<String> reached, Function<String, Long> seedOf) {
    PrintWriter to = json ? err() : out();
    for (String mark : reached) {
      if (expectedMarks.contains(mark) || !Marks.isSituation(mark)) {
        continue;
      }
      String what =
          (Marks.isImpossible(mark) ? "reached an impossible state: " : "reached a rare state: ")
              + mark;
      Long seed = seedOf.apply(mark);
      if (seed == null) {
        to.println("an earlier seed, not recorded in " + resume + ", " + what);
      } else {
        to.println("seed " + seed + " " + what);
        to.println(replayHint(seed));
      }
    }
  }

  private String subjectOptions() {
    String where = classPath.isEmpty() ? "" : " --classpath '" + classPath + "'";
    return subject == null
        ? ""
        : where + " --state-machine " + className + (preset ? " --preset" : "");
  }

  // ---------------------------------------------------------------- many seeds

  private int search(Duration time) throws InterruptedException {
    if (profileName.equals(EACH_IN_TURN)) {
      shares = new TimeShares(firstSeed, System::nanoTime);
    }
    long end = System.nanoTime() + time.toNanos();
    TimedSearch search =
        new TimedSearch(
            out(),
            this::run,
            seed -> profile(seed).name(),
            this::replayHint,
            shares == null ? seed -> {} : shares::onEnded);
    return search.run(firstSeed, jobs, seed -> System.nanoTime() - end < 0, time.plus(HANG_TIMEOUT))
        ? statusWithoutViolation(search.report())
        : BROKEN;
  }

  private int many() throws IOException {
    String lasting = duration == null ? "" : " " + duration;
    String name =
        profileName + lasting + (wide ? " wide" : "") + (subject == null ? "" : " " + className);
    Campaign campaign = new Campaign(resume, name + levelOption(), firstSeed);
    SeedResult failed = carryOn(campaign);
    reportUnexpectedMarks(campaign.report().marks().keySet(), campaign::firstSeedOf);
    if (failed != null) {
      return tellViolation(failed);
    }
    Counts counts = new Counts(campaign, expectedMarks);
    out().println(json ? counts.json() : counts.line());
    if (pairs) {
      // Beside JSON, the text must not go where a program reads.
      PrintWriter to = json ? err() : out();
      SimulationReport report = campaign.report();
      report.featuresThatMetNoFault().forEach(feature -> to.println(feature + " met no fault"));
      report
          .pairsThatNeverMet()
          .forEach(
              (feature, kinds) -> to.println(feature + " never met " + String.join(", ", kinds)));
    }
    if (marks) {
      for (String mark : expectedMarks) {
        out().printf("%8d %s%n", campaign.report().marks().getOrDefault(mark, 0L), mark);
      }
      campaign
          .report()
          .withheld()
          .forEach((why, seeds) -> out().printf("%8d %s%s%n", seeds, Withheld.PREFIX, why));
    }
    return statusWithoutViolation(campaign.report());
  }

  /** Runs the seeds that are left; returns the first that breaks a promise, null if none does. */
  private SeedResult carryOn(Campaign campaign) throws IOException {
    long end = firstSeed + which.seeds;
    Progress progress = new Progress(err(), campaign, end);
    long saveAt = System.nanoTime() + SAVE_EVERY_NANOS;
    long counted = cpuNanos();
    try (Jobs seeds = new Jobs(jobs, campaign.next(), end, this::run)) {
      while (seeds.hasNext()) {
        SeedResult result = seeds.next();
        if (result.violation() != null) {
          return result;
        }
        long spent = cpuNanos() - counted;
        counted += spent;
        campaign.add(result, spent);
        if (hashes) {
          out().println(result.seed() + " " + result.traceHash());
        }
        progress.show();
        if (System.nanoTime() - saveAt >= 0) {
          campaign.save();
          saveAt = System.nanoTime() + SAVE_EVERY_NANOS;
        }
      }
      return null;
    } finally {
      progress.end();
      campaign.save();
    }
  }

  private SeedResult run(long seed) {
    return subject(seed).run(faults(seed), null);
  }

  /** That of the whole process: what Java compiles and tidies up for the runs is spent as well. */
  private static long cpuNanos() {
    return PROCESS.getProcessCpuTime();
  }

  // ---------------------------------------------------------------- a shorter schedule

  /** Writes a test with the fewest faults that break the same property. */
  private Path minimize(SeedResult failed) throws IOException {
    String property = failed.violation().substring(0, failed.violation().indexOf(':'));
    Faults drawn = faults(failed.seed());

    int[] runs = new int[1];
    Minimizer<String> minimizer =
        new Minimizer<>(
            strikes -> {
              err().print("\rsimulate: run " + ++runs[0] + ", " + strikes.size() + " faults   ");
              err().flush();
              Faults faults = drawn.only(strikes.toArray(String[]::new));
              SeedResult result = subject(failed.seed()).run(faults, null);
              return result.violation() != null && result.violation().startsWith(property + ":");
            });
    List<String> shortest = minimizer.minimize(failed.strikes());
    err().println();
    Path file =
        Simulation.directory().resolve("Seed" + Long.toUnsignedString(failed.seed()) + "Test.java");
    RegressionTest test =
        new RegressionTest(subject(failed.seed()), property, drawn.firstFeatureLevel());
    Files.writeString(file, test.source(shortest));
    return file;
  }
}
