// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.pcollections.TreePMap;

/** Logins that expire: the manual's machine for a large state with many deadlines. */
@NullMarked
class Logins extends TypedStateMachine<Logins.Command, Boolean, Logins.State> implements Timed {
  sealed interface Command {}

  record LogIn(String token, String user, int seconds) implements Command {}

  record LogOut(String token) implements Command {}

  record Login(String user, Instant end) {}

  record State(TreePMap<String, Login> logins) {}

  record Deadline(Instant end, String token) {}

  static final Codec<Command> COMMANDS = Codec.of(Command.class);

  private TreePMap<String, Login> logins = TreePMap.empty(); // by token
  private final TreeSet<Deadline> deadlines =
      new TreeSet<>(Comparator.comparing(Deadline::end).thenComparing(Deadline::token));

  Logins() {
    super(COMMANDS, Codec.of(Boolean.class), Codec.of(State.class));
    requireEqualState();
  }

  /** Returns whether the token was logged in before. */
  @Override
  protected Boolean apply(Command command, long index) {
    return switch (command) {
      case LogIn in -> put(in.token(), new Login(in.user(), now().plusSeconds(in.seconds())));
      case LogOut out -> remove(out.token());
    };
  }

  private boolean put(String token, Login login) {
    boolean existed = remove(token);
    logins = logins.plus(token, login);
    deadlines.add(new Deadline(login.end(), token));
    return existed;
  }

  private boolean remove(String token) {
    Login old = logins.get(token);
    if (old != null) {
      logins = logins.minus(token);
      deadlines.remove(new Deadline(old.end(), token));
    }
    return old != null;
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return deadlines.isEmpty() ? Optional.empty() : Optional.of(deadlines.first().end());
  }

  @Override
  public void onTime(Instant now) {
    while (!deadlines.isEmpty() && !deadlines.first().end().isAfter(now)) {
      remove(deadlines.first().token());
    }
  }

  @Override
  protected State state() {
    return new State(logins); // no copy
  }

  @Override
  protected void restoreState(State state) {
    logins = state.logins();
    deadlines.clear();
    logins.forEach((token, login) -> deadlines.add(new Deadline(login.end(), token)));
  }
}
