// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.heap;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import org.pcollections.TreePMap;

/** The next release of {@link Logins}, for docs/3-build/versions.md. It shares no class with it. */
class LoginsV2 extends TypedStateMachine<LoginsV2.Command, Boolean, LoginsV2.State>
    implements Timed, Versioned {
  @Override
  public int supportedVersion() {
    return 2;
  }

  sealed interface Command {}

  record LogIn(String token, String user, int seconds, @Since(2) Optional<String> device)
      implements Command {}

  record LogOut(String token) implements Command {}

  @Since(2)
  record LogOutAll(List<String> tokens) implements Command {}

  record Login(String user, Instant end, @Since(2) Optional<String> device) {}

  record State(TreePMap<String, Login> logins) {}

  record Deadline(Instant end, String token) {}

  static final Codec<Command> COMMANDS = Codec.of(Command.class);

  private TreePMap<String, Login> logins = TreePMap.empty(); // by token
  private final TreeSet<Deadline> deadlines =
      new TreeSet<>(Comparator.comparing(Deadline::end).thenComparing(Deadline::token));

  LoginsV2() {
    super(COMMANDS, Codec.of(Boolean.class), Codec.of(State.class));
    requireEqualState();
  }

  /** Returns whether the token was logged in before. */
  @Override
  protected Boolean apply(Command command, long index) {
    if (command instanceof LogIn in) {
      String user = version() >= 2 ? in.user().toLowerCase(Locale.ROOT) : in.user();
      return put(in.token(), new Login(user, now().plusSeconds(in.seconds()), in.device()));
    }
    if (command instanceof LogOutAll all) {
      int before = logins.size();
      all.tokens().forEach(this::remove);
      return logins.size() < before;
    }
    return remove(((LogOut) command).token());
  }

  @Override
  public List<Migration> migrations() {
    return List.of(Migration.of(2, this::lowerUserNames));
  }

  private void lowerUserNames() {
    // The map is immutable, so put does not disturb the iteration.
    logins.forEach(
        (token, old) ->
            put(token, new Login(old.user().toLowerCase(Locale.ROOT), old.end(), old.device())));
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
