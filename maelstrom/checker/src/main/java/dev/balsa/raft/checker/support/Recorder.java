// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.support;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Moment;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes a history down while it happens.
 *
 * <pre>{@code
 * Recorder<Input, Output>.Call call = recorder.call(process, now(), input);   // before it is sent
 * ...
 * call.ok(now(), output);                                                     // after the answer is here
 * }</pre>
 *
 * <p>What was called first is noted first: a call must be recorded before the request leaves, and
 * an end after the answer has come, or the history says more than is known.
 *
 * <p><b>Threads.</b> Any, at the same time.
 *
 * @param <I> what is asked for
 * @param <O> what comes of it
 */
public final class Recorder<I, O> {
  private final List<Call> calls = new ArrayList<>();
  private long events;

  /** An operation that was called. Ends at most once. */
  public final class Call {
    private final int id = calls.size();
    private final long process;
    private final I input;
    private final Moment call;
    private Moment end;
    private Outcome outcome = Outcome.UNKNOWN;
    private O output;

    private Call(long process, I input, long nanos) {
      this.process = process;
      this.input = input;
      this.call = moment(nanos);
    }

    /** It was done, with this result, which may be null. */
    public void ok(long nanos, O output) {
      end(nanos, Outcome.OK, output);
    }

    /** It was not and will never be done. */
    public void failed(long nanos) {
      end(nanos, Outcome.FAILED, null);
    }

    /** Nobody will tell whether it was or will be done. */
    public void unknown(long nanos) {
      end(nanos, Outcome.UNKNOWN, null);
    }

    private void end(long nanos, Outcome outcome, O output) {
      synchronized (Recorder.this) {
        if (end != null) {
          throw new IllegalStateException("ended already: " + operation());
        }
        this.end = moment(nanos);
        this.outcome = outcome;
        this.output = output;
      }
    }

    private Operation<I, O> operation() {
      return new Operation<>(id, process, input, call, end, outcome, output);
    }
  }

  /** An empty one. */
  public Recorder() {}

  /**
   * An operation is about to be called.
   *
   * @param process who calls
   * @param nanos the time, in nanoseconds from any fixed point
   * @param input what is asked for
   */
  public synchronized Call call(long process, long nanos, I input) {
    Call call = new Call(process, input, nanos);
    calls.add(call);
    return call;
  }

  /** The history so far. What has not ended yet is of unknown outcome. */
  public synchronized History<I, O> history() {
    List<Operation<I, O>> operations = new ArrayList<>(calls.size());
    calls.forEach(call -> operations.add(call.operation()));
    return new History<>(operations);
  }

  private Moment moment(long nanos) {
    return new Moment(events++, nanos);
  }
}
