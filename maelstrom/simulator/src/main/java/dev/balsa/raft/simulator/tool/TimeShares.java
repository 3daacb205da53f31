// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.simulator.Profile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the profile of each seed in a search of all profiles. The broad profiles get a quarter of
 * the time together. Within each of the two sets, a seed goes to the one that has had the least.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class TimeShares {
  /** Each seed of these draws from dozens of features or drills; most others have one scenario. */
  private static final List<String> BROAD_PROFILES =
      List.of("mixed", "shards", "shard-drills", "dead-hosts");

  private static final int OTHER_TO_BROAD_TIME = 3;

  /** What a seed counts for until it ends, so that parallel jobs take different profiles. */
  private static final long ESTIMATE_NANOS = Duration.ofSeconds(1).toNanos();

  private static final class Account {
    final Profile profile;
    long nanos;

    Account(Profile profile) {
      this.profile = profile;
    }
  }

  private record Run(Account account, long beganAt) {}

  private final List<Account> broad = new ArrayList<>();
  private final List<Account> others = new ArrayList<>();
  private final Map<Long, Run> running = new HashMap<>();
  private final LongSupplier nanoTime;

  TimeShares(long firstSeed, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    for (Profile profile : Profile.all()) {
      (BROAD_PROFILES.contains(profile.name()) ? broad : others).add(new Account(profile));
    }
    // A search that is too short for all profiles does not always miss the same ones.
    Collections.rotate(broad, Math.floorMod(firstSeed, broad.size()));
    Collections.rotate(others, Math.floorMod(firstSeed, others.size()));
  }

  /**
   * For how long a seed has faults in a search of this length. A profile that lasts a simulated
   * hour would take much of a short search with one seed.
   */
  static Duration duration(Profile profile, Duration search) {
    return Collections.min(List.of(profile.duration(), search));
  }

  /** The first call chooses the profile, and the seed's time counts from then. */
  synchronized Profile profileOf(long seed) {
    return running.computeIfAbsent(seed, any -> begin()).account().profile;
  }

  private Run begin() {
    List<Account> due = OTHER_TO_BROAD_TIME * total(broad) <= total(others) ? broad : others;
    Account next = Collections.min(due, Comparator.comparingLong(account -> account.nanos));
    next.nanos += ESTIMATE_NANOS;
    return new Run(next, nanoTime.getAsLong());
  }

  private static long total(List<Account> accounts) {
    return accounts.stream().mapToLong(account -> account.nanos).sum();
  }

  /** The seed has ended and has been reported. */
  synchronized void onEnded(long seed) {
    Run run = running.remove(seed);
    if (run != null) {
      run.account().nanos += nanoTime.getAsLong() - run.beganAt() - ESTIMATE_NANOS;
    }
  }
}
