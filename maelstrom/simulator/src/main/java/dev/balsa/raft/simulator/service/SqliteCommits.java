// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Observes the commits of a machine's {@code sqlite-jdbc} connections. SQLite overwrites pages in
 * place and deletes its rollback journal, so the files after a call do not show the states between
 * its transactions.
 *
 * <p>Uses reflection, because the driver is the user's dependency. A connection that is not found
 * only costs crash points.
 */
@NullMarked
final class SqliteCommits {
  private static final String CONNECTION = "org.sqlite.SQLiteConnection";
  private static final int MAX_OBJECTS = 2_000;
  private static final int MAX_ELEMENTS = 16;

  private SqliteCommits() {}

  /**
   * Runs the action before each commit of the open connections that the machine's fields lead to,
   * until they are closed.
   */
  static void beforeEach(Object machine, Runnable action) {
    Class<?> connection;
    try {
      connection = Class.forName(CONNECTION, false, machine.getClass().getClassLoader());
    } catch (ClassNotFoundException noDriver) {
      return;
    }
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    List<Object> queue = new ArrayList<>(List.of(machine));
    for (int i = 0; i < Math.min(queue.size(), MAX_OBJECTS); i++) {
      Object object = queue.get(i);
      try {
        if (connection.isInstance(object)) {
          listen(connection, object, action);
          continue;
        }
        for (Object next : references(object)) {
          if (next != null && seen.add(next)) {
            queue.add(next);
          }
        }
      } catch (ReflectiveOperationException
          | LinkageError
          | ConcurrentModificationException ignored) {
        // An old driver, a field whose type is missing, or another thread's collection.
      }
    }
  }

  private static List<@Nullable Object> references(Object object) throws IllegalAccessException {
    List<@Nullable Object> found = new ArrayList<>();
    // Only the JDK's containers are iterated: any other could run the user's code.
    boolean isJdk = object.getClass().getClassLoader() == null;
    if (object instanceof Object[] array) {
      Arrays.stream(array).limit(MAX_ELEMENTS).forEach(found::add);
    } else if (isJdk && object instanceof Collection<?> elements) {
      elements.stream().limit(MAX_ELEMENTS).forEach(found::add);
    } else if (isJdk && object instanceof Map<?, ?> map) {
      found.add(map.values());
    } else if (object instanceof AtomicReference<?> reference) {
      found.add(reference.get());
    } else if (object instanceof Optional<?> optional) {
      optional.ifPresent(found::add);
    }
    for (Class<?> type = object.getClass();
        type != null && isSearched(type);
        type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())
            && !field.getType().isPrimitive()
            && field.trySetAccessible()) {
          found.add(field.get(object));
        }
      }
    }
    return found;
  }

  /** The library's objects lead to the other members' machines. */
  private static boolean isSearched(Class<?> type) {
    return type.getClassLoader() != null && !type.getName().startsWith("dev.balsa.raft.");
  }

  private static void listen(Class<?> type, Object connection, Runnable action)
      throws ReflectiveOperationException {
    // The driver would pass a closed connection's null handle to native code.
    if (Boolean.TRUE.equals(type.getMethod("isClosed").invoke(connection))) {
      return;
    }
    Class<?> listener =
        Class.forName("org.sqlite.SQLiteCommitListener", false, type.getClassLoader());
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {listener},
            (self, method, arguments) -> {
              if (method.getDeclaringClass() == Object.class) {
                return method.invoke(action, arguments);
              }
              if (method.getName().equals("onCommit")) {
                action.run();
              }
              return self; // Ignored: the listener's methods are void.
            });
    type.getMethod("addCommitListener", listener).invoke(connection, proxy);
  }
}
