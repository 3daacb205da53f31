// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Describes the state of a typed machine without the user's help. It uses reflection because {@code
 * state()} is protected, and the database integrations are not among this module's dependencies.
 */
@NullMarked
public final class StateView {
  private static final ClassValue<Optional<Method>> SOURCES =
      new ClassValue<>() {
        @Override
        protected Optional<Method> computeValue(Class<?> type) {
          boolean isOnHeap = TypedStateMachine.class.isAssignableFrom(type);
          return find(type, isOnHeap ? "state" : "describeState");
        }
      };

  private static final Pattern SESSION_ROW = Pattern.compile("(?i)balsa_|session row ");

  private StateView() {}

  /** Whether a line of a database's description is Balsa's own, and not the user's. */
  public static boolean isSessionRow(String line) {
    return SESSION_ROW.matcher(line).lookingAt();
  }

  /** The lines of {@code state()}, or a database's {@code describeState()}; null without either. */
  public static @Nullable String describe(StateMachine<?> machine) {
    if (SOURCES.get(machine.getClass()).isEmpty()) {
      return null;
    }
    Object state = take(machine);
    return machine instanceof TypedStateMachine
        ? Values.lines("state", state)
        : String.valueOf(state);
  }

  /** What that method returns; null without one. */
  static @Nullable Object take(StateMachine<?> machine) {
    Method source = SOURCES.get(machine.getClass()).orElse(null);
    if (source == null) {
      return null;
    }
    try {
      return source.invoke(machine);
    } catch (InvocationTargetException e) {
      throw new IllegalStateException(source.getName() + "() threw " + e.getCause(), e.getCause());
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Optional<Method> find(Class<?> type, String name) {
    return Stream.<Class<?>>iterate(type, each -> each != null, Class::getSuperclass)
        .flatMap(each -> Arrays.stream(each.getDeclaredMethods()))
        .filter(method -> method.getName().equals(name) && method.getParameterCount() == 0)
        .filter(Method::trySetAccessible)
        .findFirst();
  }
}
