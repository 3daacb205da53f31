// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.DurableStateMachine;
import dev.balsa.raft.spi.StateMachine;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Names the fields in which a machine with a database may keep state that is not replicated. */
@NullMarked
final class InstanceFields {
  private static final Pattern BASE_CLASS =
      Pattern.compile("dev\\.balsa\\.(jdbc|rocksdb|raft\\.service)\\.\\w+Machine");

  private static final List<Class<?>> HANDLES =
      List.of(AutoCloseable.class, Path.class, Codec.class);

  private static final List<Class<?>> IMMUTABLE =
      List.of(String.class, Long.class, Integer.class, Enum.class, Record.class, Pattern.class);

  private InstanceFields() {}

  /**
   * A line of advice that ends with the indent of the next one; empty if there is no such field.
   */
  static String advice(StateMachine<?> machine) {
    if (!(machine instanceof DurableStateMachine)) {
      return "";
    }
    List<String> names =
        Stream.concat(
                Stream.of(machine),
                TypedControl.find(machine).stream()
                    .flatMap(control -> control.earlierReleases().stream()))
            .flatMap(
                code ->
                    Stream.<Class<?>>iterate(
                        code.getClass(), InstanceFields::isOfUser, Class::getSuperclass))
            .flatMap(type -> Arrays.stream(type.getDeclaredFields()))
            .filter(InstanceFields::mayHoldState)
            .map(field -> field.getDeclaringClass().getSimpleName() + "." + field.getName())
            .distinct()
            .sorted()
            .toList();
    return names.isEmpty()
        ? ""
        : "look first at the instance %s %s. Only the database is replicated: a restart resets a field, and a rollback or an installed snapshot leaves it stale. Keep the value in the database.\n  Otherwise, "
            .formatted(names.size() == 1 ? "field" : "fields", String.join(", ", names));
  }

  private static boolean isOfUser(Class<?> type) {
    return type != Object.class && !BASE_CLASS.matcher(type.getName()).matches();
  }

  private static boolean mayHoldState(Field field) {
    Class<?> type = field.getType();
    if (field.isSynthetic() || Modifier.isStatic(field.getModifiers()) || isAny(type, HANDLES)) {
      return false;
    }
    boolean isImmutable =
        type.isPrimitive() || isAny(type, IMMUTABLE) || type.getPackageName().equals("java.time");
    return !Modifier.isFinal(field.getModifiers()) || !isImmutable;
  }

  private static boolean isAny(Class<?> type, List<Class<?>> parents) {
    return parents.stream().anyMatch(parent -> parent.isAssignableFrom(type));
  }
}
