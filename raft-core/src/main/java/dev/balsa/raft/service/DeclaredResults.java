// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.OutcomeUnknownException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the result that a class declares with {@link Returns}, and checks calls against it. */
@NullMarked
final class DeclaredResults {
  private static final ClassValue<Class<?>> TYPES =
      new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> request) {
          Map<Type, Class<?>> variables = new HashMap<>();
          bindVariables(request, variables);
          return erase(Returns.class.getTypeParameters()[1], variables);
        }
      };

  private DeclaredResults() {}

  static Class<?> typeOf(Class<?> request) {
    return TYPES.get(request);
  }

  /** A supertype may pass the result on, as in {@code Change<T> extends Returns<Command, T>}. */
  private static void bindVariables(@Nullable Type type, Map<Type, Class<?>> variables) {
    if (type == null) {
      return;
    }
    Class<?> raw = erase(type, variables);
    if (type instanceof ParameterizedType generic) {
      Type[] arguments = generic.getActualTypeArguments();
      for (int i = 0; i < arguments.length; i++) {
        variables.put(raw.getTypeParameters()[i], erase(arguments[i], variables));
      }
    }
    bindVariables(raw.getGenericSuperclass(), variables);
    for (Type parent : raw.getGenericInterfaces()) {
      bindVariables(parent, variables);
    }
  }

  private static Class<?> erase(Type type, Map<Type, Class<?>> variables) {
    Type raw = type instanceof ParameterizedType generic ? generic.getRawType() : type;
    return raw instanceof Class<?> known ? known : variables.getOrDefault(raw, Object.class);
  }

  /** Unlike with {@code thenApply}, failures are not wrapped, and cancelling reaches the call. */
  static <C, R, T> CompletableFuture<T> call(
      Returns<C, T> command, Function<C, CompletableFuture<Applied<R>>> propose) {
    @SuppressWarnings("unchecked") // the codec refuses a record that is not a C
    CompletableFuture<Applied<R>> call = propose.apply((C) command);
    CompletableFuture<T> result = call.newIncompleteFuture();
    var _ =
        call.whenComplete(
            (applied, failure) -> {
              if (failure == null) {
                complete(result, command, applied);
              } else {
                result.completeExceptionally(failure);
              }
            });
    var unusedEnd = result.whenComplete((value, failure) -> call.cancel(false));
    return result;
  }

  private static <T> void complete(
      CompletableFuture<T> result, Returns<?, T> command, Applied<?> applied) {
    try {
      result.complete(Returns.cast(command, applied.value()));
    } catch (RuntimeException e) {
      String why =
          "the command was applied at index " + applied.index() + ", but " + e.getMessage();
      result.completeExceptionally(new OutcomeUnknownException(why, "RESULT_UNREADABLE", false));
    }
  }
}
