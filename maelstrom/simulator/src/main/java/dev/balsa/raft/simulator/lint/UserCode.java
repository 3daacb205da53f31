// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.lint;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.security.CodeSource;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Distinguishes a machine's own classes from libraries, which read clocks for logs and metrics. A
 * class is the user's if it is in a directory, in the machine's jar, or under the machine's domain,
 * such as {@code com.example}.
 */
@NullMarked
final class UserCode {
  private static final Pattern PLATFORM =
      Pattern.compile(
          "(javax?|jdk|sun|dev\\.balsa\\.(raft|jdbc|rocksdb|remote|server|spring|micrometer))\\..*");
  private static final Pattern DOMAIN = Pattern.compile("^(\\w+\\.(github\\.)?\\w+).*");
  private static final int MAX_HELD_OBJECTS = 10_000;

  private final Set<String> locations = new LinkedHashSet<>();
  private final Set<String> domains = new LinkedHashSet<>();

  UserCode(Class<?> machine) {
    for (Class<?> type = machine; type != null && !isPlatform(type); type = type.getSuperclass()) {
      locations.add(location(type));
      domains.add(domain(type));
    }
  }

  boolean contains(Class<?> type) {
    if (isPlatform(type)) {
      return false;
    }
    String location = location(type);
    return location.endsWith("/") || locations.contains(location) || domains.contains(domain(type));
  }

  /**
   * The user's classes and the clocks among the objects that this one holds, such as an injected
   * helper.
   */
  Set<Class<?>> classesHeldBy(Object root) {
    Set<Class<?>> classes = new LinkedHashSet<>();
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<Object> pending = new ArrayDeque<>(List.of(root));
    while (!pending.isEmpty() && seen.size() < MAX_HELD_OBJECTS) {
      Object object = pending.remove();
      if (!seen.add(object)) {
        continue;
      }
      if (contains(object.getClass())) {
        classes.add(object.getClass());
        addFields(object, pending);
      } else if (object instanceof InstantSource) {
        classes.add(object.getClass());
      } else if (isPlatform(object.getClass())) {
        Object content = object instanceof Map<?, ?> map ? map.values() : object;
        if (content instanceof Collection<?> elements) {
          elements.stream().filter(Objects::nonNull).limit(MAX_HELD_OBJECTS).forEach(pending::add);
        }
      }
    }
    return classes;
  }

  private void addFields(Object object, Deque<Object> values) {
    for (Class<?> type = object.getClass();
        type != null && contains(type);
        type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())
            && !field.isSynthetic()
            && field.trySetAccessible()) {
          try {
            Optional.ofNullable(field.get(object)).ifPresent(values::add);
          } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
          }
        }
      }
    }
  }

  private static boolean isPlatform(Class<?> type) {
    return type.isArray()
        || type.getClassLoader() == null
        || PLATFORM.matcher(type.getName()).matches();
  }

  private static String location(Class<?> type) {
    CodeSource source = type.getProtectionDomain().getCodeSource();
    return source == null ? "" : String.valueOf(source.getLocation());
  }

  private static String domain(Class<?> type) {
    return DOMAIN.matcher(type.getPackageName()).replaceFirst("$1");
  }
}
