// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs.demo;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.springframework.util.Assert;

/**
 * What one shard has acknowledged, by payload.
 *
 * <p><b>Threads.</b> Safe for any thread.
 */
@NullMarked
final class Tally {
  private final Map<String, Integer> completions = new TreeMap<>();
  private int completed;

  /** Returns the payload of a new job. */
  synchronized String submit() {
    String payload = "job-" + completions.size();
    completions.put(payload, 0);
    return payload;
  }

  synchronized void complete(String payload) {
    completions.merge(payload, 1, Integer::sum);
    completed++;
  }

  synchronized int completed() {
    return completed;
  }

  /** Throws unless each job was acknowledged as complete once, and the shard has as many. */
  synchronized void check(long stored) {
    completions.forEach(
        (payload, count) -> Assert.state(count == 1, payload + " completed " + count + " times"));
    Assert.state(
        stored == completions.size(),
        completions.size() + " jobs were submitted, but " + stored + " are done");
  }

  /** Throws unless these are the submitted jobs, each once. */
  synchronized void check(List<String> stored) {
    completions
        .keySet()
        .forEach(payload -> Assert.state(stored.contains(payload), payload + " is missing"));
    check(stored.size());
  }
}
