// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.derive;

import dev.balsa.raft.simulator.search.Draw;
import java.lang.invoke.MethodType;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The user's generators for single types and components. */
@NullMarked
public final class Replacements {
  /** The component is empty for a whole type. */
  private record Target(Class<?> type, String component) {
    @Override
    public String toString() {
      return type.getSimpleName() + (component.isEmpty() ? "" : "." + component);
    }
  }

  private final Map<Target, Draw.Generator<?>> generators = new LinkedHashMap<>();
  private final Set<Target> used = new LinkedHashSet<>();

  public void put(Class<?> type, Draw.Generator<?> values) {
    generators.put(new Target(wrap(type), ""), values);
  }

  public void put(Class<? extends Record> owner, String component, Draw.Generator<?> values) {
    RecordComponent[] components =
        owner.isRecord() ? owner.getRecordComponents() : new RecordComponent[0];
    List<String> names = Arrays.stream(components).map(RecordComponent::getName).toList();
    if (!names.contains(component)) {
      throw new IllegalArgumentException(
          "%s has no component \"%s\"; name one of %s"
              .formatted(owner.getSimpleName(), component, names));
    }
    generators.put(new Target(owner, component), values);
  }

  /** The generator for a component, or with an empty name for a type; null if there is none. */
  Draw.@Nullable Generator<?> find(Class<?> type, String component) {
    Target target = new Target(wrap(type), component);
    Draw.Generator<?> generator = generators.get(target);
    if (generator != null) {
      used.add(target);
    }
    return generator;
  }

  /** A replacement without effect would let the user believe that its values are tested. */
  public void requireAllUsed() {
    for (Target target : generators.keySet()) {
      if (!used.contains(target)) {
        throw new IllegalArgumentException(
            "the values of %s are replaced, but no derived command or query draws one; remove that call of values, or name the type as its record declares it"
                .formatted(target));
      }
    }
  }

  static Class<?> wrap(Class<?> type) {
    return type.isPrimitive() ? MethodType.methodType(type).wrap().returnType() : type;
  }
}
