// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.shape.Defaults;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shape.Kind;
import dev.balsa.raft.service.shape.Shape.Part;
import dev.balsa.raft.service.shape.Shaped;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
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

  private final Map<Class<?>, MappingRule> mappings = new HashMap<>();

  /** The mappings of the types so far. */
  private final Set<MappingRule> used = new HashSet<>();

  private DerivedCodecs(List<MappingRule> given) {
    for (MappingRule mapping : given) {
      if (!mappings.computeIfAbsent(mapping.type, type -> mapping).equals(mapping)) {
        throw new IllegalArgumentException(
            mapping.type.getTypeName() + " has two mappings; pass only one");
      }
    }
  }

  public static <T> Codec<T> of(Class<T> type, List<MappingRule> mappings) {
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
    DerivedCodecs derivation = new DerivedCodecs(mappings);
    Derived derived = derivation.derive(type, Map.of());
    return new Root<>(type, derived, derivation.hasVersions, derivation.used);
  }

  /** {@link Shape#OPAQUE} unless the codec is derived from a record, sealed interface or enum. */
  public static Shape shapeOf(Codec<?> codec) {
    return codec instanceof Root<?> root && root.derived.shape().kind() != Kind.SCALAR
        ? root.derived.shape()
        : Shape.OPAQUE;
  }

  /** Whether Balsa has made this codec, so that equal values are known to give equal bytes. */
  public static boolean isDerivedOrBuiltIn(Codec<?> codec) {
    return codec instanceof Root || List.of(Codec.LONG, Codec.STRING, Codec.BYTES).contains(codec);
  }

  /** Whether the two are one codec, or were derived from one class with the same mappings. */
  public static boolean isSame(Codec<?> one, Codec<?> other) {
    return one.equals(other)
        || (one instanceof Root<?> first
            && other instanceof Root<?> second
            && first.type == second.type
            && first.mappings.equals(second.mappings));
  }

  /** False if the codec was derived from a class of which the value is no instance. */
  public static boolean mayEncode(Codec<?> codec, Object value) {
    return !(codec instanceof Root<?> root)
        || root.type.isPrimitive()
        || root.type.isInstance(value);
  }

  /** As {@link RequiredVersions#unrecorded}; null if the codec is not derived. */
  public static @Nullable String unrecorded(
      Codec<?> codec, Object value, Shape recorded, int version) {
    return codec instanceof Root<?> root
        ? RequiredVersions.unrecorded(root.derived, value, recorded, version)
        : null;
  }

  private static final class Root<T> implements Codec<T>, Shaped {
    private final Class<T> type;
    private final Derived derived;
    private final boolean hasVersions;
    private final int newestComponent;
    private final Set<MappingRule> mappings;
    private final IdentityHashMap<Shape, Derived> byShape = new IdentityHashMap<>();

    Root(Class<T> type, Derived derived, boolean hasVersions, Set<MappingRule> mappings) {
      this.type = type;
      this.derived = derived;
      this.hasVersions = hasVersions;
      this.newestComponent = derived.shape().newestComponent();
      this.mappings = mappings;
      index(derived);
    }

    private void index(Derived part) {
      byShape.putIfAbsent(part.shape(), part); // a mapping shares its stored type's shape
      part.parts().forEach(this::index);
    }

    @Override
    public void check(Shape part, byte[] value) throws IOException {
      Objects.requireNonNull(byShape.get(part)).codec().decode(value);
    }

    @Override
    public Class<?> typeOf(Shape part) {
      return Objects.requireNonNull(byShape.get(part)).type();
    }

    @Override
    public byte[] encode(Shape part, Object value) {
      return Objects.requireNonNull(byShape.get(part)).codec().encode(value);
    }

    @Override
    public Shape shape() {
      return derived.shape();
    }

    @Override
    public void write(T value, DataOutputStream out) throws IOException {
      derived.codec().write(value, out);
    }

    @Override
    public T read(DataInputStream in) throws IOException {
      return cast(type, derived.codec().read(in));
    }

    @Override
    public int requiredVersion(T value) {
      return hasVersions ? RequiredVersions.within(derived, value) : 1;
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
    } else if (type instanceof WildcardType wildcard) {
      derived = derive(wildcard.getUpperBounds()[0], variables);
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
      throw unsupported(type, UnsupportedTypes.explain(type));
    }
    return derived;
  }

  private @Nullable Derived ofGeneric(ParameterizedType type, Map<Type, Derived> variables) {
    Class<?> raw = (Class<?>) type.getRawType();
    if (mappings.containsKey(raw)) {
      return ofClass(raw, Map.of());
    }
    Type[] arguments = type.getActualTypeArguments();
    Class<?> stored = PersistentCodecs.storedAs(raw);
    String container = raw == Optional.class ? "Optional" : CollectionCodecs.nameOf(stored);
    if (container != null) {
      List<Derived> of = Arrays.stream(arguments).map(each -> derive(each, variables)).toList();
      if (CollectionCodecs.isSorted(stored)
          && !Comparable.class.isAssignableFrom(of.get(0).type())) {
        throw unsupported(
            type,
            arguments[0].getTypeName()
                + " is not Comparable; implement that, or use a linked set or map");
      }
      if ((raw == EnumSet.class || raw == EnumMap.class) && !of.get(0).type().isEnum()) {
        throw unsupported(type, "its enum is unknown; name it in place of the wildcard");
      }
      return PersistentCodecs.adapt(raw, ofContainer(stored, container, of));
    }
    Map<Type, Derived> bound = new HashMap<>();
    for (int i = 0; raw.isRecord() && i < arguments.length; i++) {
      bound.put(raw.getTypeParameters()[i], derive(arguments[i], variables));
    }
    return ofClass(raw, bound);
  }

  private static Derived ofContainer(Class<?> type, String name, List<Derived> arguments) {
    Derived first = arguments.get(0);
    Codec<?> codec =
        type == Optional.class
            ? BuiltInCodecs.optional(first.codec())
            : CollectionCodecs.of(type, arguments);
    List<Part> parts = arguments.stream().map(each -> new Part("", 1, each.shape())).toList();
    // Other collections may compare by identity, as ArrayDeque and IdentityHashMap do.
    boolean isOneToOne = (type == Optional.class || type == List.class) && first.isOneToOne();
    return Derived.of(type, codec, new Shape(Kind.CONTAINER, name, parts), isOneToOne, arguments);
  }

  private @Nullable Derived ofClass(Class<?> type, Map<Type, Derived> variables) {
    hasVersions |= RequiredVersions.isMarked(type);
    MappingRule mapping = mappings.get(type);
    if (mapping != null) {
      used.add(mapping);
      return Derived.mapped(mapping, inside(type, () -> derive(mapping.storedType, Map.of())));
    }
    if (type.isEnum()) {
      return enumeration(type);
    }
    if (!type.isRecord() && !(type.isSealed() && type.isInterface())) {
      Codec<?> codec = BuiltInCodecs.of(type);
      // A primitive and its wrapper have one encoding, and so one shape.
      String name = MethodType.methodType(type).wrap().returnType().getSimpleName();
      return codec == null
          ? null
          : Derived.of(
              type, codec, new Shape(Kind.SCALAR, name, List.of()), !type.isArray(), List.of());
    }
    return inside(type, () -> type.isRecord() ? ofRecord(type, variables) : ofSealed(type));
  }

  private Derived inside(Class<?> type, Supplier<Derived> contents) {
    // The nesting depth of a recursive value is up to its sender, and could overflow the stack.
    if (!enclosing.add(type)) {
      throw unsupported(
          type,
          "it contains itself; refer to nested values by an id, or write a codec with Codec.of(writer, reader)");
    }
    Derived derived = contents.get();
    enclosing.remove(type);
    return derived;
  }

  private Derived ofRecord(Class<?> type, Map<Type, Derived> variables) {
    List<Derived> components =
        Arrays.stream(type.getRecordComponents())
            .map(each -> ofComponent(each, variables))
            .toList();
    try {
      RecordCodec codec = new RecordCodec(type, components);
      Shape shape = new Shape(Kind.RECORD, type.getSimpleName(), codec.parts());
      requireDefaults(type, shape.parts(), components);
      return Derived.of(type, codec, shape, codec.isOneToOne(), components);
    } catch (ReflectiveOperationException | InaccessibleObjectException e) {
      throw unsupported(
          type, "its module does not open its package to dev.balsa.raft; add an opens directive");
    }
  }

  private static void requireDefaults(Class<?> type, List<Part> parts, List<Derived> components) {
    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get(i);
      String name = type.getSimpleName() + "." + part.name();
      if (i > 0 && part.since() < parts.get(i - 1).since()) {
        throw new IllegalArgumentException(
            "%s follows a component marked @Since(%s); add new components at the end, in the order of their versions"
                .formatted(name, parts.get(i - 1).since()));
      }
      Shape shape = part.shape();
      Derived component = components.get(i);
      // A mapping need not accept the default of its stored type.
      boolean hasDefault =
          component.mapping() == null
              && (shape.kind() == Kind.CONTAINER || Defaults.of(shape) != null);
      if (part.since() > 1 && !hasDefault) {
        throw new IllegalArgumentException(
            "%s is marked @Since, but %s has no default for older data; use Optional<%2$s>"
                .formatted(name, component.type().getSimpleName()));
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

  private Derived ofSealed(Class<?> type) {
    Map<String, Class<?>> subtypes = new TreeMap<>();
    Map<String, Derived> byName = new LinkedHashMap<>();
    collectSubtypes(type, subtypes);
    List<Part> parts = new ArrayList<>();
    subtypes.forEach(
        (name, subtype) -> {
          Derived derived = derive(subtype, Map.of());
          // A value is stored under the name of its own class, so a subclass could not be written.
          if (!subtype.isEnum() && !Modifier.isFinal(subtype.getModifiers())) {
            throw unsupported(
                type, "its mapped subtype " + name + " can have subclasses; make it final");
          }
          byName.put(name, derived);
          parts.add(new Part(name, RequiredVersions.ofType(subtype), derived.shape()));
        });
    Codec<Object> codec =
        Codec.of(
            (value, out) -> {
              String name = Derived.subtypeName(value);
              out.writeUTF(name);
              named(type, byName, name).codec().write(value, out);
            },
            in -> named(type, byName, in.readUTF()).codec().read(in));
    boolean isOneToOne = byName.values().stream().allMatch(Derived::isOneToOne);
    Shape shape = new Shape(Kind.SEALED, type.getSimpleName(), parts);
    return Derived.of(type, codec, shape, isOneToOne, List.copyOf(byName.values()));
  }

  private static void collectSubtypes(Class<?> type, Map<String, Class<?>> subtypes) {
    for (Class<?> subtype : type.getPermittedSubclasses()) {
      if (subtype.isSealed() && subtype.isInterface()) {
        collectSubtypes(subtype, subtypes);
      } else if (!subtypes
          .computeIfAbsent(subtype.getSimpleName(), name -> subtype)
          .equals(subtype)) {
        throw unsupported(
            type, "two subtypes are named " + subtype.getSimpleName() + "; rename one");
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
    return Derived.of(
        type, codec, new Shape(Kind.ENUM, type.getSimpleName(), parts), true, List.of());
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
        "cannot derive a codec for %s: %s".formatted(type.getTypeName(), why));
  }
}
