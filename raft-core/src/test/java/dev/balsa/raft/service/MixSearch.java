// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.service.Mix.Run;
import dev.balsa.raft.service.MixVerdict.Released;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Searches for a mix of callers that admission harms. Each seed runs twice, once in plain arrival
 * order.
 *
 * <p>{@code mixes-9a140618.tsv} holds each caller's failed calls and slowest call in that release.
 * After a change to {@link Mix}, record it again by running this class with the release's {@code
 * raft-core} jar first on the class path.
 */
final class MixSearch {
  static final int RECORDED_SEEDS = 100;

  private static final Map<Long, List<Released>> RELEASED = readReleased();

  private MixSearch() {}

  static MixVerdict judge(long seed) {
    Run plain = Mix.inArrivalOrder(seed);
    return new MixVerdict(
        seed, plain, Mix.withAdmission(seed, plain), RELEASED.getOrDefault(seed, List.of()));
  }

  private static Map<Long, List<Released>> readReleased() {
    Map<Long, List<Released>> seeds = new HashMap<>();
    try (InputStream in = MixSearch.class.getResourceAsStream("/mixes-9a140618.tsv")) {
      for (String line : new String(in.readAllBytes(), UTF_8).lines().toList()) {
        String[] fields = line.split("\t", -1);
        List<Released> callers = new ArrayList<>();
        for (int i = 1; i < fields.length; i += 2) {
          callers.add(new Released(Long.parseLong(fields[i]), Long.parseLong(fields[i + 1])));
        }
        seeds.put(Long.parseLong(fields[0]), callers);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return seeds;
  }

  /** Prints the lines of that file. */
  public static void main(String[] args) {
    for (long seed = 1; seed <= RECORDED_SEEDS; seed++) {
      System.out.println(
          Mix.withoutDeadlines(seed).callers().stream()
              .map(caller -> caller.failed() + "\t" + caller.slowest())
              .collect(Collectors.joining("\t", seed + "\t", "")));
    }
  }
}
