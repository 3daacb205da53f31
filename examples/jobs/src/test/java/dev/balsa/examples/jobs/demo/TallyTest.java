// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs.demo;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class TallyTest {
  @Test
  void findsLostAndRepeatedJobs() {
    Tally tally = new Tally();
    String job = tally.submit();
    assertThatThrownBy(() -> tally.check(1)).hasMessage("job-0 completed 0 times");
    tally.complete(job);
    tally.check(1);
    tally.check(List.of(job));
    assertThatThrownBy(() -> tally.check(List.of("other"))).hasMessage("job-0 is missing");
    assertThatThrownBy(() -> tally.check(2)).hasMessageContaining("but 2 are done");
    tally.complete(job);
    assertThatThrownBy(() -> tally.check(1)).hasMessage("job-0 completed 2 times");
  }
}
