// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.simulator.search.EarlierValues.Origin;
import dev.balsa.raft.simulator.search.EarlierValues.Value;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Learns to lead one entity through a long workflow: which type of command succeeds after which,
 * and which of the latest values each component has to repeat. Unlike a replay of the steps that
 * led to a rare success, this draws the other values of every step anew.
 */
@NullMarked
public final class Workflows {
  /** A known link is ignored in one of so many draws, to find out whether the machine needs it. */
  private static final int IGNORED_ONE_IN = 8;

  /** Turns a share into a whole weight. */
  private static final int SCALE = 100_000;

  private record Transition(String from, String to) {}

  /** Outcomes of a transition, or how often a successful command has had a link. */
  private static final class Tally {
    int all;
    int hits;

    void add(boolean isHit) {
      all++;
      hits += isHit ? 1 : 0;
    }
  }

  private final Map<Transition, Tally> transitions = new LinkedHashMap<>();
  private final Map<Slot, Map<Origin, Tally>> links = new LinkedHashMap<>();
  private final Map<String, Integer> successes = new TreeMap<>();

  /** A guide that changes nothing here, so that each seed replays; null if nothing was learned. */
  public @Nullable Guide newGuide() {
    return successes.isEmpty() ? null : new Guide(/* learns= */ false);
  }

  /** The position of one run. */
  public final class Guide {
    final boolean learns;
    private String last = "";
    private final Map<String, Integer> rejectedSince = new TreeMap<>();

    Guide(boolean learns) {
      this.learns = learns;
    }

    /** Prefers what has succeeded at this point before, and what has seldom succeeded at all. */
    int weight(String type) {
      Tally tally = transitions.getOrDefault(new Transition(last, type), new Tally());
      double rate = (tally.hits + 0.5) / (tally.all + 1);
      int most = successes.values().stream().max(Integer::compare).orElse(0);
      double rarity =
          Math.min(100, StrictMath.pow((most + 1.0) / (successes.getOrDefault(type, 0) + 1), 2))
              / 100;
      return 1 + (int) (SCALE * rate * rarity / (1 + rejectedSince.getOrDefault(type, 0)));
    }

    /** The latest value that successful commands have had here; null for an ordinary draw. */
    @Nullable Value linked(
        Slot slot, Predicate<Class<?>> fits, EarlierValues earlier, SeededRandom random) {
      Value best = null;
      double bestShare = 0;
      for (Map.Entry<Origin, Tally> link : links.getOrDefault(slot, Map.of()).entrySet()) {
        List<Value> values = earlier.byOrigin().get(link.getKey());
        double share = link.getValue().hits / (link.getValue().all + 0.1);
        if (values != null && fits.test(link.getKey().type()) && share > bestShare) {
          best = values.get(values.size() - 1);
          bestShare = share;
        }
      }
      return random.nextDouble() < bestShare && !random.oneIn(IGNORED_ONE_IN) ? best : null;
    }

    void onRejected(String type) {
      rejectedSince.merge(type, 1, Integer::sum);
    }

    /** {@code own} holds the values of the command and its result; null after a rejection. */
    void onOutcome(String type, @Nullable List<Value> own, EarlierValues earlier) {
      if (learns) {
        transitions
            .computeIfAbsent(new Transition(last, type), any -> new Tally())
            .add(own != null);
      }
      if (own == null) {
        onRejected(type);
        return;
      }
      last = type;
      rejectedSince.clear();
      if (learns) {
        successes.merge(type, 1, Integer::sum);
        own.stream()
            .filter(value -> !value.origin().isResult())
            .forEach(value -> learnLinks(value, earlier));
      }
    }

    private void learnLinks(Value component, EarlierValues earlier) {
      Map<Origin, Tally> known =
          links.computeIfAbsent(component.origin().slot(), any -> new LinkedHashMap<>());
      earlier
          .byOrigin()
          .forEach(
              (origin, values) -> {
                Value latest = values.get(values.size() - 1);
                if (!latest.source().equals(component.source())) {
                  known
                      .computeIfAbsent(origin, any -> new Tally())
                      .add(DrawContext.isSame(latest.content(), component.content()));
                }
              });
    }
  }
}
