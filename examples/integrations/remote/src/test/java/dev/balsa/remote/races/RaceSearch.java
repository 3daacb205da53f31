// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Searches for races between real threads. {@code .ci/races} starts it, and {@code .ci/README.md}
 * describes it. The arguments are either {@code search MINUTES FIRST_SEED SCENARIOS}, or {@code
 * injected MINUTES FIRST_SEED RACES}. The last is a list with commas, or {@code all}.
 */
public final class RaceSearch {
  private RaceSearch() {}

  public static void main(String[] args) {
    int status = 2;
    try {
      Duration time = Duration.ofMinutes(Long.parseLong(args[1]));
      long seed = Long.parseLong(args[2]);
      boolean hasPassed =
          args[0].equals("injected")
              ? findsAll(select(InjectedRace.values(), args[3]), time, seed)
              : findsNothing(select(Scenario.values(), args[3]), time, seed);
      status = hasPassed ? 0 : 1;
    } catch (IllegalArgumentException e) {
      System.err.println("races: " + e.getMessage());
    } catch (Throwable e) {
      System.err.println("races: the search cannot run");
      e.printStackTrace();
    }
    // A failed run can leave threads behind.
    System.exit(status);
  }

  static String nameOf(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static <E extends Enum<E>> List<E> select(E[] all, String names) {
    List<String> known = Stream.of(all).map(RaceSearch::nameOf).toList();
    List<String> chosen = names.equals("all") ? known : List.of(names.split(",", -1));
    if (!known.containsAll(chosen)) {
      throw new IllegalArgumentException("choose from " + known + ", not '" + names + "'");
    }
    return Stream.of(all).filter(each -> chosen.contains(nameOf(each))).toList();
  }

  private static boolean findsNothing(List<Scenario> scenarios, Duration time, long seed)
      throws Exception {
    return search(List.of(), scenarios, time, seed, fault -> false).isEmpty();
  }

  private static boolean findsAll(List<InjectedRace> races, Duration time, long seed)
      throws Exception {
    boolean isAllFound = true;
    for (InjectedRace race : races) {
      try (ScratchDirectory classes = new ScratchDirectory()) {
        race.compile(Path.of(""), classes.path());
        long startNanos = System.nanoTime();
        boolean isFound =
            search(List.of(classes.path()), List.of(race.scenario), time, seed, race::causes)
                .stream()
                .anyMatch(race::causes);
        System.out.printf(
            "injected race %s: %s after %d s%n%n",
            nameOf(race),
            isFound ? "found" : "NOT FOUND",
            TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
        isAllFound &= isFound;
      }
    }
    return isAllFound;
  }

  /** Runs a {@link Campaign} on classes with pauses. Only types of the JDK can be passed to it. */
  private static List<String> search(
      List<Path> overrides,
      List<Scenario> scenarios,
      Duration time,
      long seed,
      Predicate<String> isWanted)
      throws Exception {
    // It stays open, because the threads of a failed run may still load classes.
    ClassLoader loader = PausingClassLoader.of(overrides);
    Thread.currentThread().setContextClassLoader(loader);
    Method search =
        loader
            .loadClass(Campaign.class.getName())
            .getDeclaredMethod("search", List.class, Duration.class, long.class, Predicate.class);
    search.setAccessible(true);
    List<String> names = scenarios.stream().map(Scenario::name).toList();
    Set<?> faults = (Set<?>) search.invoke(null, names, time, seed, isWanted);
    return faults.stream().map(String.class::cast).toList();
  }
}
