// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.support.Recorder;
import dev.balsa.raft.checker.workload.LockCheck.Input;
import dev.balsa.raft.checker.workload.LockCheck.Output;
import org.junit.jupiter.api.Test;

/** Leases of a hundred nanoseconds. */
class LockCheckTest {
  private final Recorder<Input, Output> locks = new Recorder<>();

  private void done(Input input, long call, long end, long fence, long revision) {
    locks.call(1, call, input).ok(end, new Output(fence, revision, 100));
  }

  private void expect(String... wrong) {
    assertThat(LockCheck.check(locks.history()))
        .hasSize(wrong.length)
        .allSatisfy(one -> assertThat(one).startsWith(wrong[0]));
  }

  @Test
  void oneAfterTheOther() {
    done(Input.LOCK, 0, 10, 5, 0);
    done(Input.WRITE, 11, 12, 5, 6);
    done(Input.UNLOCK, 13, 20, 5, 0);
    done(Input.LOCK, 5, 21, 7, 0);
    done(Input.WRITE, 22, 23, 7, 8);
    done(Input.LOCK, 10, 106, 9, 0); // the second one's lease has ended
    expect();
  }

  @Test
  void twoHoldersAtOnce() {
    done(Input.LOCK, 0, 10, 5, 0);
    done(Input.LOCK, 5, 99, 7, 0);
    expect("two holders at once: #0");
  }

  @Test
  void onlyItsHolderGivesTheLockBack() {
    done(Input.LOCK, 0, 10, 5, 0);
    done(Input.UNLOCK, 11, 12, 3, 0); // of an earlier holder
    done(Input.LOCK, 13, 20, 7, 0);
    expect("two holders at once: #0");
  }

  @Test
  void whoMayHaveGivenItBackHoldsItNoMore() {
    done(Input.LOCK, 0, 10, 5, 0);
    locks.call(1, 11, Input.UNLOCK).unknown(12);
    done(Input.LOCK, 13, 20, 7, 0);
    expect();
  }

  @Test
  void aFenceThatFalls() {
    done(Input.LOCK, 0, 10, 7, 0);
    done(Input.UNLOCK, 11, 12, 7, 0);
    done(Input.LOCK, 13, 14, 5, 0);
    expect("fences do not rise: #0");
  }

  @Test
  void aWriteThatComesTooLate() {
    done(Input.LOCK, 0, 10, 5, 0);
    done(Input.UNLOCK, 11, 12, 5, 0);
    var late = locks.call(2, 13, Input.WRITE); // before anybody knew of the next holder
    done(Input.LOCK, 14, 20, 7, 0);
    late.ok(30, new Output(5, 9, 0));
    expect();
    done(Input.WRITE, 31, 32, 7, 8);
    expect("a write with an old fence: #2");
  }

  @Test
  void aWriteOfWhoHoldsTheLockNoMore() {
    done(Input.LOCK, 0, 10, 5, 0);
    done(Input.UNLOCK, 11, 12, 5, 0);
    done(Input.LOCK, 13, 20, 7, 0);
    done(Input.WRITE, 21, 30, 5, 9);
    expect("a write with an old fence: #3");
  }
}
