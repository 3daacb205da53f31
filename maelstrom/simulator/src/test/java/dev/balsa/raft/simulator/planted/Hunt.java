// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.planted;

import dev.balsa.raft.planted.PlantedChange;
import dev.balsa.raft.planted.PlantedRun;
import dev.balsa.raft.planted.ScenarioTags;
import dev.balsa.raft.simulator.Profile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Plants one change and lets {@code simulate} run seed after seed until a promise is broken, in a
 * JVM of its own: the changed class stands before the real one on the class path. Each profile has
 * a turn, then one, as a rule the swarm, has all the time that is left.
 */
final class Hunt {
  /** Seeds that nobody has looked at while the simulator was written. */
  private static final long FIRST_SEED = 1_000_000;

  /** Beyond all recorded seeds. */
  private static final long BLIND_SEED = 2_000_000;

  private static final long SEEDS = 1_000_000;

  /** A change to the library alters what a seed does, but the next ones often find the bug too. */
  private static final long REPLAYED_SEEDS = 6;

  /** A run that says nothing for so long hangs: it speaks every ten seconds. */
  private static final Duration LONGEST_SILENCE = Duration.ofSeconds(60);

  private static final long LOOK_MILLIS = 100;
  private static final Pattern BROKEN = Pattern.compile("(?m)^seed (\\d+): ([^:]+):");
  private static final Pattern PROFILE = Pattern.compile("(?m)^replay with: .* --profile (\\S+)");
  private static final Pattern REACHED = Pattern.compile("simulate: seed (\\d+),");

  /** By the first word of an id: the profile that has the faults which the swarm lacks. */
  private static final Map<String, String> PROFILES =
      Map.of(
          "repair",
          "repair",
          "operator",
          "operator",
          "stale",
          "stale-replies",
          "read",
          "stale-replies",
          "joint",
          "churn-without-pre-vote");

  /** The same for the areas that have a focused profile, which gets all the time. */
  private static final Map<String, String> FOCUSED =
      Map.of(
          "wide",
          "shards",
          "session",
          "sessions",
          "durable",
          "durable",
          "sleep",
          "sleep",
          "wait",
          "sleep",
          "lease",
          "leases",
          "version",
          "shards",
          "move",
          "shards",
          "fence",
          "group-churn",
          "restart",
          "group-churn");

  private final PlantedChange change;
  private final Path directory;
  private boolean isBlind;

  /** Keeps classes and output below {@code directory}, which has to be empty. */
  Hunt(PlantedChange change, Path directory) {
    this.change = change;
    this.directory = directory;
  }

  /**
   * Runs seeds until a promise is broken, or so much CPU time is spent.
   *
   * @param recorded where it was found before. The search begins there
   * @throws IllegalStateException if the change does not compile
   */
  Find run(Duration cpuAtMost, Optional<Find> recorded) throws IOException, InterruptedException {
    compile();
    if (recorded.isEmpty()) {
      return search(cpuAtMost, false);
    }
    String profile = recorded.get().profile();
    Find replay = run(profile, FIRST_SEED + recorded.get().seeds() - 1, REPLAYED_SEEDS, cpuAtMost);
    return replay.isCaught()
        ? replay
        : search(cpuAtMost, profile.equals(Profile.SWARM.name())).after(replay);
  }

  /** Uses nothing that is known about the bug: half of the time for the swarm, half for mixed. */
  Find runBlind(Duration cpuAtMost) throws IOException, InterruptedException {
    compile();
    isBlind = true;
    Duration half = cpuAtMost.dividedBy(2);
    Find inSwarm = run(Profile.SWARM.name(), BLIND_SEED, SEEDS, half);
    return inSwarm.isCaught() ? inSwarm : run("mixed", BLIND_SEED, SEEDS, half).after(inSwarm);
  }

  private void compile() throws IOException {
    if (!PlantedRun.compile(change, directory)) {
      throw new IllegalStateException(change + ": does not compile");
    }
  }

  private Find search(Duration cpuAtMost, boolean needsSwarm)
      throws IOException, InterruptedException {
    String area = change.id().split("-", 2)[0];
    if (FOCUSED.containsKey(area)) {
      return run(FOCUSED.get(area), SEEDS, cpuAtMost);
    }
    if (needsSwarm || PROFILES.containsKey(area)) {
      return run(PROFILES.getOrDefault(area, Profile.SWARM.name()), SEEDS, cpuAtMost);
    }
    Find inStories = run("all", Profile.all().size(), cpuAtMost);
    Duration left = cpuAtMost.minusSeconds(inStories.cpuSeconds());
    if (inStories.isCaught() || left.compareTo(Duration.ZERO) <= 0) {
      return inStories;
    }
    return run(Profile.SWARM.name(), SEEDS, left).after(inStories);
  }

  private Find run(String profile, long seeds, Duration cpuAtMost)
      throws IOException, InterruptedException {
    return run(profile, FIRST_SEED, seeds, cpuAtMost);
  }

  private Find run(String profile, long first, long seeds, Duration cpuAtMost)
      throws IOException, InterruptedException {
    Path output = directory.resolve("output.txt");
    Process process =
        new ProcessBuilder(command(profile, first, seeds))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    Thread killer = new Thread(process::destroyForcibly);
    Runtime.getRuntime().addShutdownHook(killer);
    try {
      Duration spent = await(process, output, cpuAtMost);
      return find(process, Files.readString(output), spent, cpuAtMost);
    } finally {
      process.destroyForcibly().waitFor();
      Runtime.getRuntime().removeShutdownHook(killer);
    }
  }

  private List<String> command(String profile, long first, long seeds) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        // A turn for each profile, or a focused search, is over before the better compiler would
        // pay.
        "-XX:TieredStopAtLevel="
            + (isBlind || seeds < SEEDS || FOCUSED.containsValue(profile) ? 1 : 4),
        "@" + ScenarioTags.root().resolve("maelstrom/simulator/jvm.options"),
        "-cp",
        directory.resolve("classes") + File.pathSeparator + System.getProperty("java.class.path"),
        "dev.balsa.raft.simulator.tool.Simulate",
        "--profile=" + profile,
        // The few stories that last longer would use up the time of all others.
        "--duration="
            + (isBlind || FOCUSED.containsValue(profile)
                ? Profile.named(profile).duration().toSeconds()
                : 60),
        "--first-seed=" + first,
        "--seeds=" + seeds);
  }

  /** Waits until it ends, hangs, or has had its time; returns what it has used. */
  private static Duration await(Process process, Path output, Duration cpuAtMost)
      throws IOException, InterruptedException {
    Duration spent = Duration.ZERO;
    Duration spokeAt = Duration.ZERO;
    long spoken = 0;
    while (!process.waitFor(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
      spent = process.info().totalCpuDuration().orElse(spent);
      if (Files.size(output) != spoken) {
        spoken = Files.size(output);
        spokeAt = spent;
      }
      if (spent.compareTo(cpuAtMost) >= 0 || spent.minus(spokeAt).compareTo(LONGEST_SILENCE) >= 0) {
        return spent;
      }
    }
    return spent;
  }

  private Find find(Process process, String output, Duration spent, Duration cpuAtMost) {
    Matcher broken = BROKEN.matcher(output);
    if (broken.find()) {
      Matcher profile = PROFILE.matcher(output);
      String name = profile.find() ? profile.group(1) : "";
      return find(broken.group(2), name, Long.parseLong(broken.group(1)), spent);
    }
    long reached = FIRST_SEED - 1;
    for (Matcher seeds = REACHED.matcher(output); seeds.find(); ) {
      reached = Long.parseLong(seeds.group(1));
    }
    // Otherwise a wrong profile name in the page would count as a find.
    if (!process.isAlive() && process.exitValue() == 2) {
      throw new IllegalStateException(change + ": " + output);
    }
    if (!process.isAlive() && process.exitValue() != 0) {
      return find("the simulator itself fails", "", reached + 1, spent);
    }
    return process.isAlive() && spent.compareTo(cpuAtMost) < 0
        ? find("a seed does not end", "", reached + 1, spent)
        : find(Find.NOTHING, "", reached, spent);
  }

  private Find find(String broken, String profile, long seed, Duration spent) {
    long seeds = seed - FIRST_SEED + 1;
    long seconds = Math.max(1, spent.toSeconds());
    return new Find(change.id(), change.story(), broken, profile, seeds, seconds);
  }
}
