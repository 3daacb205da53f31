// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.simulator.check.Checkers;
import dev.balsa.raft.simulator.time.Scheduler;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import dev.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Creates the state machines of one seed, and closes them and deletes their files at its end. */
@NullMarked
public final class Machines<R> implements AutoCloseable {
  final Conversation<R> service;
  final Checkers checkers;
  final Scheduler scheduler;
  final Trace trace;
  final StateComparison states = new StateComparison();
  final int digestEvery;

  private final Supplier<? extends StateMachine<R>> factory;
  private final TemporaryDirectory directory = new TemporaryDirectory();
  private final List<MemberMachine<R>> members = new ArrayList<>();

  public Machines(
      Supplier<? extends StateMachine<R>> factory,
      Conversation<R> service,
      int digestEvery,
      Checkers checkers,
      Scheduler scheduler,
      Trace trace) {
    this.factory = factory;
    this.service = service;
    this.digestEvery = digestEvery;
    this.checkers = checkers;
    this.scheduler = scheduler;
    this.trace = trace;
  }

  /** Adds a member, which has no state machine until it starts. */
  public MemberMachine<R> add(MachineOwner owner, SeededRandom chance) {
    MemberMachine<R> member = new MemberMachine<>(this, owner, chance);
    members.add(member);
    return member;
  }

  /** The databases of all members that have had one. */
  public List<DatabaseFiles> databases() {
    return members.stream().map(MemberMachine::database).filter(DatabaseFiles::wasOpened).toList();
  }

  StateMachine<R> create() {
    return factory.get();
  }

  Path directory() {
    return directory.path();
  }

  @Override
  public void close() {
    try (directory) {
      members.forEach(MemberMachine::close);
    }
  }
}
