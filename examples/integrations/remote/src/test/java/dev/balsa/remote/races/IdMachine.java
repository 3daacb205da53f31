// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/** Records the id of each command, and reports calls that overlap or come after its group's end. */
final class IdMachine extends TypedStateMachine<IdMachine.Add, Long, IdMachine.State> {
  record Add(long id) {}

  record State(List<Long> ids) {}

  private final List<Long> ids = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isInUse = new AtomicBoolean();
  private final Run run;
  private volatile boolean isReleased;
  private volatile Runnable onApply = () -> {};

  IdMachine(Run run) {
    super(Codec.of(Add.class), Codec.LONG, Codec.of(State.class));
    this.run = run;
  }

  List<Long> ids() {
    return List.copyOf(ids);
  }

  void onApply(Runnable action) {
    onApply = action;
  }

  /** Notes that Balsa has reported the end of the group. */
  void release() {
    isReleased = true;
  }

  private void use() {
    run.check(!isInUse.getAndSet(true), "two threads are in one state machine");
    run.check(!isReleased, "a state machine is used after its group has stopped");
    Run.jitter();
    isInUse.set(false);
  }

  long count() {
    use();
    return ids.size();
  }

  @Override
  protected Long apply(Add command, long index) {
    use();
    onApply.run();
    ids.add(command.id());
    return (long) ids.size();
  }

  @Override
  protected State state() {
    use();
    return new State(ids());
  }

  @Override
  protected void restoreState(State state) {
    use();
    ids.clear();
    ids.addAll(state.ids());
  }
}
