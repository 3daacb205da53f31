// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.shape.Defaults;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shape.Kind;
import dev.balsa.raft.service.shape.Shape.Part;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Derives codecs by reflection. The formats are in docs/6-internals/session-format.md. */
@NullMarked
public final class DerivedCodecs {
  private static final int MAX_QUOTED_NAME = 64;

  /** The types being derived, to detect recursion. */
  private final Set<Class<?>> enclosing = new HashSet<>();

  /** Whether any type so far is marked {@link Since}. */
  private boolean hasVersions;

  private DerivedCodecs() {}

  public static <T> Codec<T> of(Class<T> type) {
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
    Derived derived = derivation.derive(type, Map.of());
    return new Root<>(type, derived, derivation.hasVersions);
  }

  /** {@link Shape#OPAQUE} unless the codec is derived from a record, sealed interface or enum. */
  public static Shape shapeOf(Codec<?> codec) {
    return codec instanceof Root<?> root && root.derived.shape.kind() != Kind.SCALAR
        ? root.derived.shape
        : Shape.OPAQUE;
  }

  /** Whether Balsa has made this codec, so that equal values are known to give equal bytes. */
  public static boolean isDerivedOrBuiltIn(Codec<?> codec) {
    return codec instanceof Root || List.of(Codec.LONG, Codec.STRING, Codec.BYTES).contains(codec);
  }

  private record Derived(Codec<Object> codec, Shape shape, boolean isComparable) {
    @SuppressWarnings("unchecked") // each codec is only given values of the type it was derived for
    static Derived of(Class<?> type, Codec<?> codec, Shape shape) {
      return new Derived((Codec<Object>) codec, shape, Comparable.class.isAssignableFrom(type));
    }
  }

  private static final class Root<T> implements Codec<T> {
    private final Class<T> type;
    private final Derived derived;
    private final boolean hasVersions;
    private final int newestComponent;

    Root(Class<T> type, Derived derived, boolean hasVersions) {
      this.type = type;
      this.derived = derived;
      this.hasVersions = hasVersions;
      this.newestComponent = derived.shape.newestComponent();
    }

    @Override
    public void write(T value, DataOutputStream out) throws IOException {
      derived.codec.write(value, out);
    }

    @Override
    public T read(DataInputStream in) throws IOException {
      return cast(type, derived.codec.read(in));
    }

    @Override
    public int requiredVersion(T value) {
      return hasVersions ? RequiredVersions.within(value) : 1;
    }

    @Override
    public int newestComponentVersion() {
      return newestComponent;
    }
  }

  @SuppressWarnings("unchecked") // Class.cast rejects the boxed value of a primitive type
  private static <T> T cast(Class<T> type, Object value) {
    return type.isPrimitive() ? (T) value : type.cast(value);
  }

  /** {@code variables} has the codecs of the enclosing record's type arguments. */
  private Derived derive(Type type, Map<Type, Derived> variables) {
    Derived derived = null;
    if (type instanceof Class<?> plain) {
      derived = ofClass(plain, Map.of());
    } else if (type instanceof ParameterizedType generic) {
      derived = ofGeneric(generic, variables);
    } else if (type instanceof TypeVariable<?> variable) {
      derived = variables.get(variable);
      if (derived == null) {
        throw unsupported(
            type,
            "the type argument of %s is unknown; a generic record must be a component, with concrete arguments"
                .formatted(variable.getGenericDeclaration()));
      }
    }
    if (derived == null) {
      throw unsupported(type, "it is not a record, sealed interface, enum or built-in type");
    }
    return derived;
  }

  private @Nullable Derived ofGeneric(ParameterizedType type, Map<Type, Derived> variables) {
    Class<?> raw = (Class<?>) type.getRawType();
    Type[] arguments = type.getActualTypeArguments();
    String container = raw == Optional.class ? "Optional" : CollectionCodecs.nameOf(raw);
    if (container != null) {
      List<Derived> of = Arrays.stream(arguments).map(each -> derive(each, variables)).toList();
      if (CollectionCodecs.isSorted(raw) && !of.get(0).isComparable) {
        throw unsupported(type, arguments[0].getTypeName() + " is not Comparable");
      }
      List<Codec<Object>> codecs = of.stream().map(Derived::codec).toList();
      Codec<?> codec =
          raw == Optional.class
              ? BuiltInCodecs.optional(codecs.get(0))
              : CollectionCodecs.of(raw, codecs);
      List<Part> parts = of.stream().map(each -> new Part("", 1, each.shape)).toList();
      return Derived.of(raw, codec, new Shape(Kind.CONTAINER, container, parts));
    }
    Map<Type, Derived> bound = new HashMap<>();
    for (int i = 0; raw.isRecord() && i < arguments.length; i++) {
      bound.put(raw.getTypeParameters()[i], derive(arguments[i], variables));
    }
    return ofClass(raw, bound);
  }

  private @Nullable Derived ofClass(Class<?> type, Map<Type, Derived> variables) {
    hasVersions |= RequiredVersions.isMarked(type);
    if (type.isEnum()) {
      return enumeration(type);
    }
    if (!type.isRecord() && !(type.isSealed() && type.isInterface())) {
      Codec<?> codec = BuiltInCodecs.of(type);
      // A primitive and its wrapper have one encoding, and so one shape.
      String name = MethodType.methodType(type).wrap().returnType().getSimpleName();
      return codec == null
          ? null
          : Derived.of(type, codec, new Shape(Kind.SCALAR, name, List.of()));
    }
    // The nesting depth of a recursive value is up to its sender, and could overflow the stack.
    if (!enclosing.add(type)) {
      throw unsupported(type, "it contains itself");
    }
    Derived derived = type.isRecord() ? ofRecord(type, variables) : ofSealed(type);
    enclosing.remove(type);
    return derived;
  }

  private Derived ofRecord(Class<?> type, Map<Type, Derived> variables) {
    RecordComponent[] components = type.getRecordComponents();
    List<Codec<Object>> codecs = new ArrayList<>();
    List<Part> parts = new ArrayList<>();
    List<Method> accessors = new ArrayList<>();
    Class<?>[] parameters = new Class<?>[components.length];
    Constructor<?> constructor;
    try {
      for (int i = 0; i < components.length; i++) {
        Derived component = ofComponent(components[i], variables);
        String name = components[i].getName();
        codecs.add(component.codec);
        parts.add(new Part(name, RequiredVersions.ofField(type, name), component.shape));
        accessors.add(components[i].getAccessor());
        accessors.get(i).setAccessible(true);
        parameters[i] = components[i].getType();
      }
      constructor = type.getDeclaredConstructor(parameters);
      constructor.setAccessible(true);
    } catch (NoSuchMethodException | InaccessibleObjectException e) {
      throw unsupported(type, "its module does not open its package to dev.balsa.raft");
    }
    requireDefaults(type, parts);
    int required = (int) parts.stream().filter(part -> part.since() == 1).count();
    Codec<Object> codec =
        Codec.of(
            (value, out) -> {
              int count = components.length;
              // Defaults are left out at every version. A command thus has the same bytes before
              // and after a raise, and in old and new code, which is how a retry is recognized.
              while (count > required
                  && (parts.get(count - 1).since() > Encoding.version()
                      || Defaults.isDefault(component(accessors.get(count - 1), value)))) {
                count--;
              }
              if (count < components.length && SnapshotMode.isWriting()) {
                reportDropped(accessors.subList(count, components.length), value);
              }
              out.writeByte(count);
              for (int i = 0; i < count; i++) {
                codecs.get(i).write(component(accessors.get(i), value), out);
              }
            },
            in -> {
              int count = in.readUnsignedByte();
              if (count < required || count > components.length) {
                throw new IOException(
                    "%s has %s components, but the stored value has %s"
                        .formatted(type.getSimpleName(), components.length, count));
              }
              Object[] values = new Object[components.length];
              for (int i = 0; i < values.length; i++) {
                Codec<Object> part = codecs.get(i);
                values[i] = i < count ? part.read(in) : defaultOf(parts.get(i).shape(), part);
              }
              try {
                return constructor.newInstance(values);
              } catch (ReflectiveOperationException e) {
                throw failure(type, e);
              }
            });
    return Derived.of(type, codec, new Shape(Kind.RECORD, type.getSimpleName(), parts));
  }

  /** Reports the components that have a value although the snapshot leaves them out. */
  private static void reportDropped(List<Method> omitted, Object owner) throws IOException {
    for (Method accessor : omitted) {
      Object value = nullableComponent(accessor, owner);
      if (value != null && !Defaults.isDefault(value)) {
        SnapshotMode.onDropped(owner.getClass().getSimpleName() + "." + accessor.getName());
      }
    }
  }

  /** The value of a component that the stored record lacks. */
  private static Object defaultOf(Shape shape, Codec<Object> codec) throws IOException {
    Object shared = Defaults.of(shape);
    if (shared != null && !(shape.kind() == Kind.CONTAINER && SnapshotMode.isRestoring())) {
      return shared;
    }
    // The machine may change this collection, so each record needs its own. Zeros decode as empty.
    return codec.read(new DataInputStream(new Encoding.Input(new byte[Integer.BYTES])));
  }

  private static void requireDefaults(Class<?> type, List<Part> parts) {
    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get(i);
      String name = type.getSimpleName() + "." + part.name();
      if (i > 0 && part.since() < parts.get(i - 1).since()) {
        throw new IllegalArgumentException(
            "%s follows a component marked @Since(%s); add new components at the end, in the order of their versions"
                .formatted(name, parts.get(i - 1).since()));
      }
      Shape shape = part.shape();
      if (part.since() > 1 && shape.kind() != Kind.CONTAINER && Defaults.of(shape) == null) {
        throw new IllegalArgumentException(
            "%s is marked @Since, but %s has no default for older data; use Optional<%2$s>"
                .formatted(name, shape.name()));
      }
    }
  }

  private Derived ofComponent(RecordComponent component, Map<Type, Derived> variables) {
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

  private static @Nullable Object nullableComponent(Method accessor, Object owner)
      throws IOException {
    try {
      return accessor.invoke(owner);
    } catch (ReflectiveOperationException e) {
      throw failure(owner.getClass(), e);
    }
  }

  private static Object component(Method accessor, Object owner) throws IOException {
    Object value = nullableComponent(accessor, owner);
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

  private Derived ofSealed(Class<?> type) {
    Map<String, Class<?>> subtypes = new TreeMap<>();
    Map<String, Codec<Object>> codecs = new TreeMap<>();
    collectSubtypes(type, subtypes);
    List<Part> parts = new ArrayList<>();
    subtypes.forEach(
        (name, subtype) -> {
          Derived derived = derive(subtype, Map.of());
          codecs.put(name, derived.codec);
          parts.add(new Part(name, RequiredVersions.ofType(subtype), derived.shape));
        });
    Codec<Object> codec =
        Codec.of(
            (value, out) -> {
              Class<?> subtype =
                  value instanceof Enum<?> constant
                      ? constant.getDeclaringClass()
                      : value.getClass();
              out.writeUTF(subtype.getSimpleName());
              named(type, codecs, subtype.getSimpleName()).write(value, out);
            },
            in -> named(type, codecs, in.readUTF()).read(in));
    return Derived.of(type, codec, new Shape(Kind.SEALED, type.getSimpleName(), parts));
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

  private static Derived enumeration(Class<?> type) {
    Map<String, Object> constants = new TreeMap<>();
    for (Object constant : type.getEnumConstants()) {
      constants.put(((Enum<?>) constant).name(), constant);
    }
    Codec<Object> codec =
        Codec.of(
            (value, out) -> out.writeUTF(((Enum<?>) value).name()),
            in -> named(type, constants, in.readUTF()));
    List<Part> parts =
        constants.keySet().stream()
            .map(name -> new Part(name, RequiredVersions.ofField(type, name), Shape.OPAQUE))
            .toList();
    return Derived.of(type, codec, new Shape(Kind.ENUM, type.getSimpleName(), parts));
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
