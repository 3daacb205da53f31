// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Derives codecs by reflection. The formats are in docs/internals/session-format.md. */
@NullMarked
final class DerivedCodecs {
  private static final int MAX_QUOTED_NAME = 64;

  /** The types being derived, to detect recursion. */
  private final Set<Class<?>> enclosing = new HashSet<>();

  /** Whether any type so far is marked {@link Since}. */
  private boolean hasVersions;

  private DerivedCodecs() {}

  static <T> Codec<T> of(Class<T> type) {
    if (type == Void.class) {
      // The session table stores a null result by itself, so nothing is ever encoded.
      String why = "Void is only for results; use an empty record for a command or state";
      return Codec.of(
          (value, out) -> {
            throw new IOException(why);
          },
          in -> {
            throw new IOException(why);
          });
    }
    DerivedCodecs derivation = new DerivedCodecs();
    Codec<Object> derived = derivation.derive(type, Map.of());
    return new Codec<>() {
      @Override
      public void write(T value, DataOutputStream out) throws IOException {
        derived.write(value, out);
      }

      @Override
      public T read(DataInputStream in) throws IOException {
        return cast(type, derived.read(in));
      }

      @Override
      public int requiredVersion(T value) {
        return derivation.hasVersions ? RequiredVersions.within(value) : 1;
      }
    };
  }

  @SuppressWarnings("unchecked") // Class.cast rejects the boxed value of a primitive type
  private static <T> T cast(Class<T> type, Object value) {
    return type.isPrimitive() ? (T) value : type.cast(value);
  }

  /** {@code variables} has the codecs of the enclosing record's type arguments. */
  @SuppressWarnings("unchecked") // each codec is only given values of the type it was derived for
  private Codec<Object> derive(Type type, Map<Type, Codec<Object>> variables) {
    Codec<?> codec = null;
    if (type instanceof Class<?> plain) {
      codec = ofClass(plain, Map.of());
    } else if (type instanceof ParameterizedType generic) {
      codec = ofGeneric(generic, variables);
    } else if (type instanceof TypeVariable<?> variable) {
      codec = variables.get(variable);
      if (codec == null) {
        throw unsupported(
            type,
            "the type argument of %s is unknown; a generic record must be a component, with concrete arguments"
                .formatted(variable.getGenericDeclaration()));
      }
    }
    if (codec == null) {
      throw unsupported(type, "it is not a record, sealed interface, enum or built-in type");
    }
    return (Codec<Object>) codec;
  }

  private @Nullable Codec<?> ofGeneric(ParameterizedType type, Map<Type, Codec<Object>> variables) {
    Class<?> raw = (Class<?>) type.getRawType();
    Type[] arguments = type.getActualTypeArguments();
    if (raw == List.class) {
      return BuiltInCodecs.list(derive(arguments[0], variables));
    } else if (raw == Set.class) {
      return BuiltInCodecs.set(derive(arguments[0], variables));
    } else if (raw == Map.class) {
      return BuiltInCodecs.map(derive(arguments[0], variables), derive(arguments[1], variables));
    } else if (raw == Optional.class) {
      return BuiltInCodecs.optional(derive(arguments[0], variables));
    }
    Map<Type, Codec<Object>> bound = new HashMap<>();
    for (int i = 0; raw.isRecord() && i < arguments.length; i++) {
      bound.put(raw.getTypeParameters()[i], derive(arguments[i], variables));
    }
    return ofClass(raw, bound);
  }

  private @Nullable Codec<?> ofClass(Class<?> type, Map<Type, Codec<Object>> variables) {
    hasVersions |= RequiredVersions.isMarked(type);
    if (type.isEnum()) {
      return enumeration(type);
    }
    if (!type.isRecord() && !(type.isSealed() && type.isInterface())) {
      return BuiltInCodecs.of(type);
    }
    // The nesting depth of a recursive value is up to its sender, and could overflow the stack.
    if (!enclosing.add(type)) {
      throw unsupported(type, "it contains itself");
    }
    Codec<?> codec = type.isRecord() ? ofRecord(type, variables) : ofSealed(type);
    enclosing.remove(type);
    return codec;
  }

  private Codec<Object> ofRecord(Class<?> type, Map<Type, Codec<Object>> variables) {
    RecordComponent[] components = type.getRecordComponents();
    List<Codec<Object>> codecs = new ArrayList<>();
    List<Method> accessors = new ArrayList<>();
    Class<?>[] parameters = new Class<?>[components.length];
    Constructor<?> constructor;
    try {
      for (int i = 0; i < components.length; i++) {
        codecs.add(ofComponent(components[i], variables));
        accessors.add(components[i].getAccessor());
        accessors.get(i).setAccessible(true);
        parameters[i] = components[i].getType();
      }
      constructor = type.getDeclaredConstructor(parameters);
      constructor.setAccessible(true);
    } catch (NoSuchMethodException | InaccessibleObjectException e) {
      throw unsupported(type, "its module does not open its package to dev.balsa.raft");
    }
    return Codec.of(
        (value, out) -> {
          out.writeByte(components.length);
          for (int i = 0; i < components.length; i++) {
            codecs.get(i).write(component(accessors.get(i), value), out);
          }
        },
        in -> {
          int count = in.readUnsignedByte();
          if (count != components.length) {
            throw new IOException(
                "%s has %s components, but the stored value has %s"
                    .formatted(type.getSimpleName(), components.length, count));
          }
          Object[] values = new Object[count];
          for (int i = 0; i < count; i++) {
            values[i] = codecs.get(i).read(in);
          }
          try {
            return constructor.newInstance(values);
          } catch (ReflectiveOperationException e) {
            throw failure(type, e);
          }
        });
  }

  private Codec<Object> ofComponent(RecordComponent component, Map<Type, Codec<Object>> variables) {
    try {
      return derive(component.getGenericType(), variables);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "%s.%s: %s"
              .formatted(
                  component.getDeclaringRecord().getSimpleName(),
                  component.getName(),
                  e.getMessage()),
          e);
    }
  }

  private static Object component(Method accessor, Object owner) throws IOException {
    Object value;
    try {
      value = accessor.invoke(owner);
    } catch (ReflectiveOperationException e) {
      throw failure(owner.getClass(), e);
    }
    if (value == null) {
      throw new IOException(
          "%s.%s is null; use Optional for a value that may be absent"
              .formatted(owner.getClass().getSimpleName(), accessor.getName()));
    }
    return value;
  }

  private static IOException failure(Class<?> type, ReflectiveOperationException e) {
    Throwable cause = e.getCause() == null ? e : e.getCause();
    if (cause instanceof Error error) {
      throw error; // such as OutOfMemoryError, which says nothing about the value
    }
    return new IOException(type.getSimpleName() + " threw " + cause, cause);
  }

  private Codec<Object> ofSealed(Class<?> type) {
    Map<String, Class<?>> subtypes = new TreeMap<>();
    Map<String, Codec<Object>> codecs = new TreeMap<>();
    collectSubtypes(type, subtypes);
    subtypes.forEach((name, subtype) -> codecs.put(name, derive(subtype, Map.of())));
    return Codec.of(
        (value, out) -> {
          Class<?> subtype =
              value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass();
          out.writeUTF(subtype.getSimpleName());
          named(type, codecs, subtype.getSimpleName()).write(value, out);
        },
        in -> named(type, codecs, in.readUTF()).read(in));
  }

  private static void collectSubtypes(Class<?> type, Map<String, Class<?>> subtypes) {
    for (Class<?> subtype : type.getPermittedSubclasses()) {
      if (subtype.isSealed() && subtype.isInterface()) {
        collectSubtypes(subtype, subtypes);
      } else if (!subtypes
          .computeIfAbsent(subtype.getSimpleName(), name -> subtype)
          .equals(subtype)) {
        throw unsupported(type, "two subtypes are named " + subtype.getSimpleName());
      }
    }
  }

  private static Codec<Object> enumeration(Class<?> type) {
    Map<String, Object> constants = new TreeMap<>();
    for (Object constant : type.getEnumConstants()) {
      constants.put(((Enum<?>) constant).name(), constant);
    }
    return Codec.of(
        (value, out) -> out.writeUTF(((Enum<?>) value).name()),
        in -> named(type, constants, in.readUTF()));
  }

  private static <V> V named(Class<?> type, Map<String, V> known, String name) throws IOException {
    V value = known.get(name);
    if (value == null) {
      String quoted =
          name.substring(0, Math.min(name.length(), MAX_QUOTED_NAME)).replaceAll("[^\\w$]", "?");
      throw new IOException(
          type.getSimpleName() + " has no " + quoted + ", only " + known.keySet());
    }
    return value;
  }

  private static IllegalArgumentException unsupported(Type type, String why) {
    return new IllegalArgumentException(
        "cannot derive a codec for %s: %s; write one with Codec.of(writer, reader)"
            .formatted(type.getTypeName(), why));
  }
}
