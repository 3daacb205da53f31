// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Reads {@link Since} from values. Safe for any thread. */
@NullMarked
final class RequiredVersions {
  private record Marks(int ofType, Map<String, Integer> ofConstants) {}

  private static final ClassValue<Marks> MARKS =
      new ClassValue<>() {
        @Override
        protected Marks computeValue(Class<?> type) {
          int version = since(type);
          for (Class<?> parent : type.getInterfaces()) {
            version = Math.max(version, get(parent).ofType());
          }
          Map<String, Integer> constants = new TreeMap<>();
          for (Field field :
              type.isEnum() || type.isRecord() ? type.getDeclaredFields() : new Field[0]) {
            if (since(field) > 1 && !field.isEnumConstant()) {
              throw new IllegalArgumentException(
                  "%s.%s is marked @Since, but a record's components cannot change; add a new record instead"
                      .formatted(type.getSimpleName(), field.getName()));
            } else if (since(field) > 1) {
              constants.put(field.getName(), since(field));
            }
          }
          return new Marks(version, constants);
        }
      };

  private static final ClassValue<List<Method>> ACCESSORS =
      new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
          List<Method> all =
              Arrays.stream(type.getRecordComponents()).map(RecordComponent::getAccessor).toList();
          all.forEach(accessor -> accessor.setAccessible(true));
          return all;
        }
      };

  private RequiredVersions() {}

  private static int since(AnnotatedElement element) {
    Since since = element.getAnnotation(Since.class);
    return since == null ? 1 : since.value();
  }

  static boolean isMarked(Class<?> type) {
    Marks marks = MARKS.get(type);
    return marks.ofType() > 1 || !marks.ofConstants().isEmpty();
  }

  /** The version of the value itself, without its parts. */
  static int of(Object value) {
    if (value instanceof Enum<?> constant) {
      Marks marks = MARKS.get(constant.getDeclaringClass());
      return Math.max(marks.ofType(), marks.ofConstants().getOrDefault(constant.name(), 1));
    }
    return MARKS.get(value.getClass()).ofType();
  }

  /** The highest version in a value that a derived codec can encode. */
  static int within(Object value) {
    int version = of(value);
    for (Object part : partsOf(value)) {
      version = Math.max(version, within(part));
    }
    return version;
  }

  private static Collection<?> partsOf(Object value) {
    if (value instanceof Collection<?> elements) {
      return elements;
    } else if (value instanceof Map<?, ?> map) {
      return List.of(map.keySet(), map.values());
    } else if (value instanceof Optional<?> optional) {
      return optional.stream().toList();
    }
    List<Object> parts = new ArrayList<>();
    for (Method accessor :
        value instanceof Record ? ACCESSORS.get(value.getClass()) : List.<Method>of()) {
      try {
        parts.add(accessor.invoke(value));
      } catch (ReflectiveOperationException e) {
        throw new IllegalArgumentException("cannot read " + accessor, e);
      }
    }
    return parts;
  }
}
