// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Returns;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.spi.StateMachine;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compares a result with the type that its command or query declares with {@link Returns}. */
@NullMarked
public final class ResultTypes {
  /** For each class of machine, the classes of its commands by name. */
  private static final ClassValue<Map<String, Class<?>>> COMMANDS =
      new ClassValue<>() {
        @Override
        protected Map<String, Class<?>> computeValue(Class<?> machine) {
          return new ConcurrentHashMap<>();
        }
      };

  private ResultTypes() {}

  /** The text of the failure; null if the result is null or has the declared type. */
  public static @Nullable String mismatch(Class<?> request, @Nullable Object result) {
    Class<?> declared = Returns.resultTypeOf(request);
    return result == null || declared.isInstance(result)
        ? null
        : "%s declares the result %s, but the machine returned %s; correct its Returns or the machine"
            .formatted(
                request.getSimpleName(),
                declared.getSimpleName(),
                result.getClass().getSimpleName());
  }

  /** For a log entry. The machine decodes it, because an older release has its own classes. */
  public static @Nullable String mismatch(
      StateMachine<?> machine, byte[] entry, Supplier<@Nullable Object> result) {
    String name = TypedControl.find(machine).map(TypedControl::skipper).orElseThrow().typeOf(entry);
    if (name == null) {
      return null;
    }
    Class<?> command =
        COMMANDS.get(machine.getClass()).computeIfAbsent(name, any -> load(name, machine));
    try {
      return Returns.class.isAssignableFrom(command) ? mismatch(command, result.get()) : null;
    } catch (RejectedException e) {
      return null;
    }
  }

  private static Class<?> load(String name, StateMachine<?> machine) {
    try {
      return Class.forName(name, false, machine.getClass().getClassLoader());
    } catch (ClassNotFoundException e) {
      return Object.class; // an array, or an entry that is no command
    }
  }
}
