// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.checker.workload.LeaseCheck.Input;
import dev.balsa.raft.checker.workload.LeaseCheck.Kind;
import dev.balsa.raft.checker.workload.LeaseCheck.Output;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Leases of a hundred nanoseconds. */
class LeaseCheckTest {
  private final Recorder<Input, Output> leases = new Recorder<>();

  private void done(Kind kind, long call, long end, boolean isThere) {
    long ttl = kind == Kind.LOOK ? 0 : 100;
    leases
        .call(1, call, new Input(kind, "a"))
        .ok(end, new Output(isThere ? Set.of("a") : Set.of(), ttl));
  }

  private void expect(String... wrong) {
    assertThat(LeaseCheck.check(leases.history()))
        .hasSize(wrong.length)
        .allSatisfy(one -> assertThat(one).startsWith(wrong[0]));
  }

  @Test
  void aKeyGoesWhenNobodyRenewsItsLease() {
    done(Kind.LOOK, 0, 5, false);
    done(Kind.GRANT, 10, 20, true);
    done(Kind.RENEW, 90, 130, true);
    leases.call(2, 150, new Input(Kind.RENEW, "a")).unknown(160);
    done(Kind.LOOK, 180, 189, true);
    done(Kind.LOOK, 180, 190, false);
    done(Kind.RENEW, 200, 210, false);
    leases.call(3, 300, new Input(Kind.AWAIT_END, null)).ok(310, new Output(Set.of(), 0));
    expect();
  }

  @Test
  void aKeyThatGoesTooEarly() {
    done(Kind.GRANT, 10, 20, true);
    done(Kind.RENEW, 90, 130, true);
    done(Kind.LOOK, 180, 189, false);
    expect("gone 0 ms too early: #1");
  }

  @Test
  void aLeaseWhoseKeyWasNeverWritten() {
    leases.call(1, 10, new Input(Kind.GRANT, "a")).unknown(20);
    done(Kind.RENEW, 30, 40, true);
    done(Kind.LOOK, 50, 60, false);
    done(Kind.RENEW, 70, 80, true);
    expect();
    done(Kind.RENEW, 135, 140, false);
    expect("gone 0 ms too early: #3");
  }

  @Test
  void aKeyThatComesBack() {
    done(Kind.GRANT, 10, 20, true);
    done(Kind.LOOK, 180, 190, false);
    done(Kind.LOOK, 200, 210, true);
    expect("back again: #1");
  }

  @Test
  void aKeyThatStays() {
    done(Kind.GRANT, 10, 20, true);
    leases.call(3, 300, new Input(Kind.AWAIT_END, null)).ok(310, new Output(Set.of("a"), 0));
    expect("never gone: #1");
  }
}
