// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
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

  /** The lines in which two states differ, each on a new line; empty if they are equal. */
  public static String difference(
      String place, StateMachine<?> one, String otherPlace, StateMachine<?> other)
      throws Exception {
    byte[] own = String.valueOf(describe(one)).getBytes(StandardCharsets.UTF_8);
    byte[] rival = String.valueOf(describe(other)).getBytes(StandardCharsets.UTF_8);
    String lines =
        StateComparison.linesOnlyIn(place, own, rival, ColumnNames.of(one))
            + StateComparison.linesOnlyIn(otherPlace, rival, own, ColumnNames.of(other));
    return lines.isEmpty() && !Arrays.equals(canonicalBytes(one), canonicalBytes(other))
        ? "\n    canonicalState() differs, as it does if SQLite assigns hidden rowids"
        : lines;
  }

  /** Whether a state check would compare these two databases, and find a difference. */
  public static boolean wouldDiverge(StateMachine<?> one, StateMachine<?> other) throws Exception {
    return one instanceof Checked
        && other instanceof Checked
        && Objects.equals(schemaOf(one), schemaOf(other))
        && !Arrays.equals(canonicalBytes(one), canonicalBytes(other));
  }

  private static @Nullable Object schemaOf(StateMachine<?> machine)
      throws ReflectiveOperationException {
    Method steps = find(machine.getClass(), "schemaFingerprints").orElse(null);
    return steps == null ? null : steps.invoke(machine);
  }

  /** What a state check hashes. It can hold more than the description. */
  private static byte[] canonicalBytes(StateMachine<?> machine) throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    if (machine instanceof Checked checked) {
      StateMachine.Snapshot view = checked.canonicalState();
      try {
        view.writeTo(bytes);
      } finally {
        view.release();
      }
    }
    return bytes.toByteArray();
  }
}
