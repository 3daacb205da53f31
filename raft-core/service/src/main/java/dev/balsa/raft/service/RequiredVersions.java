// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.shape.Defaults;
import dev.balsa.raft.service.shape.Shape;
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
import org.jspecify.annotations.Nullable;

/** Reads {@link Since} from values. Safe for any thread. */
@NullMarked
final class RequiredVersions {
  private record Marks(int ofType, Map<String, Integer> ofFields) {}

  private static final ClassValue<Marks> MARKS =
      new ClassValue<>() {
        @Override
        protected Marks computeValue(Class<?> type) {
          int version = since(type);
          for (Class<?> parent : type.getInterfaces()) {
            version = Math.max(version, get(parent).ofType());
          }
          Map<String, Integer> fields = new TreeMap<>();
          for (Field field :
              type.isEnum() || type.isRecord() ? type.getDeclaredFields() : new Field[0]) {
            if (since(field) > 1 && type.isEnum() && !field.isEnumConstant()) {
              throw new IllegalArgumentException(
                  "%s.%s is marked @Since, but an enum's fields are not encoded; mark a constant instead"
                      .formatted(type.getSimpleName(), field.getName()));
            } else if (since(field) > 1) {
              fields.put(field.getName(), since(field));
            }
          }
          return new Marks(version, fields);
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
    return marks.ofType() > 1 || !marks.ofFields().isEmpty();
  }

  static int ofType(Class<?> type) {
    return MARKS.get(type).ofType();
  }

  /** The version of an enum's constant or a record's component. */
  static int ofField(Class<?> type, String name) {
    return MARKS.get(type).ofFields().getOrDefault(name, 1);
  }

  /** The version of the value itself, without its parts. */
  static int of(Object value) {
    if (value instanceof Enum<?> constant) {
      Marks marks = MARKS.get(constant.getDeclaringClass());
      return Math.max(marks.ofType(), marks.ofFields().getOrDefault(constant.name(), 1));
    }
    return MARKS.get(value.getClass()).ofType();
  }

  /** The highest version in a value that a derived codec can encode. */
  static int within(Object value) {
    int version = of(value);
    int position = 0;
    for (Object part : partsOf(value)) {
      if (value instanceof Record && !Defaults.isDefault(part)) {
        String name = ACCESSORS.get(value.getClass()).get(position).getName();
        version = Math.max(version, ofField(value.getClass(), name));
      }
      version = Math.max(version, within(part));
      position++;
    }
    return version;
  }

  /**
   * A subtype or constant in the value that a shape lacks, although it was recorded at a version
   * that should have it; null if there is none. The value's codec must not conflict with the shape.
   */
  static @Nullable String unrecorded(Object value, Shape shape, int version) {
    if (shape.kind() == Shape.Kind.SEALED || shape.kind() == Shape.Kind.ENUM) {
      String name = value.getClass().getSimpleName();
      if (value instanceof Enum<?> constant) {
        boolean isConstant = shape.kind() == Shape.Kind.ENUM;
        name = isConstant ? constant.name() : constant.getDeclaringClass().getSimpleName();
      }
      Shape.Part part = shape.part(name);
      if (part == null) {
        return of(value) > version ? null : shape.name() + "." + name;
      }
      return unrecorded(value, part.shape(), version);
    }
    if (shape.parts().isEmpty()) {
      return null;
    }
    List<?> parts = List.copyOf(partsOf(value));
    for (int i = 0; i < parts.size(); i++) {
      boolean isPositional = value instanceof Record || value instanceof Map;
      if (isPositional && i >= shape.parts().size()) {
        break; // components of later versions
      }
      Shape expected = shape.parts().get(isPositional ? i : 0).shape();
      for (Object part : value instanceof Map ? partsOf(parts.get(i)) : List.of(parts.get(i))) {
        String found = unrecorded(part, expected, version);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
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
