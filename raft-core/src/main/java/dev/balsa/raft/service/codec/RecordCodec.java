// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.shape.Defaults;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import dev.balsa.raft.service.snapshot.StateScope;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The codec of a record: a count, and that many components. Immutable. */
@NullMarked
final class RecordCodec implements Codec<Object> {
  private final Class<?> type;
  private final Component[] components;
  private final Constructor<?> constructor;

  /** The number of components without {@code Since}. */
  private final int required;

  /**
   * Both accessors take an {@code Object}. The first returns one, and the second the declared type.
   */
  private record Component(
      String name, int since, Derived derived, MethodHandle accessor, MethodHandle unboxed) {}

  /** Takes what was derived for each component. Throws if the record is not accessible. */
  RecordCodec(Class<?> type, List<Derived> derived) throws ReflectiveOperationException {
    this.type = type;
    RecordComponent[] declared = type.getRecordComponents();
    components = new Component[declared.length];
    Class<?>[] parameters = new Class<?>[declared.length];
    for (int i = 0; i < declared.length; i++) {
      String name = declared[i].getName();
      int since = RequiredVersions.ofField(type, name);
      MethodHandle unboxed = accessorOf(declared[i]);
      MethodHandle accessor = unboxed.asType(MethodType.genericMethodType(1));
      components[i] = new Component(name, since, derived.get(i), accessor, unboxed);
      parameters[i] = declared[i].getType();
    }
    constructor = type.getDeclaredConstructor(parameters);
    constructor.setAccessible(true);
    required = (int) Arrays.stream(components).filter(each -> each.since == 1).count();
  }

  private static MethodHandle accessorOf(RecordComponent component) throws IllegalAccessException {
    Method accessor = component.getAccessor();
    accessor.setAccessible(true);
    return MethodHandles.lookup()
        .unreflect(accessor)
        .asType(MethodType.methodType(component.getType(), Object.class));
  }

  List<Shape.Part> parts() {
    return Arrays.stream(components)
        .map(each -> new Shape.Part(each.name, each.since, each.derived.shape()))
        .toList();
  }

  /** As {@link Derived#isOneToOne}. */
  boolean isOneToOne() throws NoSuchMethodException {
    // The compiler's equals is final. A user's may distinguish records with equal components.
    return Modifier.isFinal(type.getMethod("equals", Object.class).getModifiers())
        && Arrays.stream(components).allMatch(each -> each.derived.isOneToOne());
  }

  @Override
  public void write(Object value, DataOutputStream out) throws IOException {
    int count = required == components.length ? required : countToWrite(value);
    out.writeByte(count);
    for (int i = 0; i < count; i++) {
      try {
        writeComponent(components[i], value, out);
      } catch (IOException | RuntimeException e) {
        StateScope.onFailure(e, type, components[i].name);
        throw e;
      }
    }
  }

  /** Does not box the common numbers, because the garbage of a large state causes GC pauses. */
  private void writeComponent(Component component, Object owner, DataOutputStream out)
      throws IOException {
    Class<?> declared = component.unboxed.type().returnType();
    if (declared == long.class || declared == double.class) {
      out.writeLong(bitsOf(component.unboxed, owner));
    } else if (declared == int.class) {
      out.writeInt((int) bitsOf(component.unboxed, owner));
    } else {
      component.derived.codec().write(valueOf(component, owner), out);
    }
  }

  private long bitsOf(MethodHandle accessor, Object owner) throws IOException {
    Class<?> declared = accessor.type().returnType();
    try {
      if (declared == int.class) {
        return (int) accessor.invokeExact(owner);
      } else if (declared == long.class) {
        return (long) accessor.invokeExact(owner);
      }
      return Double.doubleToLongBits((double) accessor.invokeExact(owner));
    } catch (Throwable e) {
      throw failure(owner.getClass(), e);
    }
  }

  /**
   * Defaults are left out at every version. A command thus has the same bytes before and after a
   * raise, and in old and new code, which is how a retry is recognized.
   */
  private int countToWrite(Object owner) throws IOException {
    int version = Encoding.version();
    int count = components.length;
    try {
      while (count > required && components[count - 1].since > version) {
        maybeReportDropped(components[count - 1], owner);
        count--;
      }
      while (count > required && Defaults.isDefault(valueOf(components[count - 1], owner))) {
        count--;
      }
    } catch (IOException e) {
      StateScope.onFailure(e, type, components[count - 1].name);
      throw e;
    }
    return count;
  }

  /** Reports a component that has a value although the snapshot leaves it out. */
  private void maybeReportDropped(Component omitted, Object owner) throws IOException {
    Object value = SnapshotMode.isWriting() ? nullableValueOf(omitted, owner) : null;
    if (value != null && !Defaults.isDefault(value)) {
      SnapshotMode.onDropped(type.getSimpleName() + "." + omitted.name);
    }
  }

  private Object valueOf(Component component, Object owner) throws IOException {
    Object value = nullableValueOf(component, owner);
    if (value == null) {
      throw new IOException(
          "%s.%s is null; use Optional for a value that may be absent"
              .formatted(type.getSimpleName(), component.name));
    }
    return value;
  }

  private @Nullable Object nullableValueOf(Component component, Object owner) throws IOException {
    try {
      return (Object) component.accessor.invokeExact(owner);
    } catch (Throwable e) {
      throw failure(owner.getClass(), e);
    }
  }

  @Override
  public Object read(DataInputStream in) throws IOException {
    int count = in.readUnsignedByte();
    if (count < required || count > components.length) {
      throw new IOException(
          "%s has %s components, but the stored value has %s"
              .formatted(type.getSimpleName(), components.length, count));
    }
    Object[] values = new Object[components.length];
    for (int i = 0; i < values.length; i++) {
      Derived component = components[i].derived;
      values[i] = i < count ? component.codec().read(in) : defaultOf(component);
    }
    try {
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw failure(type, e.getCause() == null ? e : e.getCause());
    }
  }

  /** The value of a component that the stored record lacks. */
  private static Object defaultOf(Derived component) throws IOException {
    Object shared = Defaults.of(component.shape());
    // A machine may change a restored collection, and a persistent one has another class.
    boolean needsOwn =
        component.shape().kind() == Shape.Kind.CONTAINER
            && (SnapshotMode.isRestoring() || !component.type().isInstance(shared));
    if (shared != null && !needsOwn) {
      return shared;
    }
    // Zeros decode as empty.
    return component.codec().read(new DataInputStream(new Encoding.Input(new byte[Integer.BYTES])));
  }

  static IOException failure(Class<?> type, Throwable cause) {
    if (cause instanceof Error error) {
      throw error; // such as OutOfMemoryError, which says nothing about the value
    }
    return new IOException(type.getSimpleName() + " threw " + cause, cause);
  }
}
