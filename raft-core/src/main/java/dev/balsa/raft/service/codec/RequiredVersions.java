// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.shape.Defaults;
import dev.balsa.raft.service.shape.Shape;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads {@link Since} from values. Safe for any thread. */
@NullMarked
public final class RequiredVersions {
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
  public static int of(Object value) {
    if (value instanceof Enum<?> constant) {
      Marks marks = MARKS.get(constant.getDeclaringClass());
      return Math.max(marks.ofType(), marks.ofFields().getOrDefault(constant.name(), 1));
    }
    return MARKS.get(value.getClass()).ofType();
  }

  /** The highest version in a value that a derived codec can encode. */
  static int within(Derived type, Object value) {
    int version = of(value);
    if (type.mapping() != null) {
      return Math.max(version, within(type.parts().get(0), type.mapping().toStored(value)));
    }
    if (type.shape().kind() == Shape.Kind.SEALED) {
      return within(subtypeOf(type, value), value);
    }
    for (int i = 0; i < type.parts().size(); i++) {
      int since = type.shape().parts().get(i).since();
      for (Object part : valuesAt(i, type, value)) {
        if (since > version && !Defaults.isDefault(part)) {
          version = since;
        }
        version = Math.max(version, within(type.parts().get(i), part));
      }
    }
    return version;
  }

  /**
   * A subtype or constant in the value that a shape lacks, although it was recorded at a version
   * that should have it; null if there is none. The value's codec must not conflict with the shape.
   */
  static @Nullable String unrecorded(Derived type, Object value, Shape shape, int version) {
    if (type.mapping() != null) {
      return unrecorded(type.parts().get(0), type.mapping().toStored(value), shape, version);
    }
    boolean isConstant = shape.kind() == Shape.Kind.ENUM;
    if (isConstant || shape.kind() == Shape.Kind.SEALED) {
      String name = isConstant ? ((Enum<?>) value).name() : Derived.subtypeName(value);
      Shape.Part part = shape.part(name);
      if (part == null) {
        return of(value) > version ? null : shape.name() + "." + name;
      }
      return isConstant ? null : unrecorded(subtypeOf(type, value), value, part.shape(), version);
    }
    // The shape lacks the components of later versions.
    for (int i = 0; i < shape.parts().size(); i++) {
      for (Object part : valuesAt(i, type, value)) {
        String found = unrecorded(type.parts().get(i), part, shape.parts().get(i).shape(), version);
        if (found != null) {
          return found;
        }
      }
    }
    return null;
  }

  private static Derived subtypeOf(Derived sealed, Object value) {
    for (Derived subtype : sealed.parts()) {
      if (subtype.type().isInstance(value)) {
        return subtype;
      }
    }
    throw new ClassCastException(value.getClass().getName() + " is no " + sealed.type().getName());
  }

  /** A record's component at this position, or a container's values of this type argument. */
  private static Collection<?> valuesAt(int position, Derived type, Object value) {
    if (type.shape().kind() == Shape.Kind.RECORD) {
      Method accessor = ACCESSORS.get(type.type()).get(position);
      try {
        return Collections.singletonList(accessor.invoke(value));
      } catch (ReflectiveOperationException e) {
        throw new IllegalArgumentException("cannot read " + accessor, e);
      }
    } else if (value instanceof Map<?, ?> map) {
      return position == 0 ? map.keySet() : map.values();
    }
    return value instanceof Optional<?> optional
        ? optional.stream().toList()
        : (Collection<?>) value;
  }
}
