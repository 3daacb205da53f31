// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.search;

import dev.balsa.raft.simulator.service.Values;
import java.lang.reflect.RecordComponent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Indexes the values inside one run's successful commands and their results. */
@NullMarked
final class EarlierValues {
  /** Bounds the work for a result that lists a whole table. */
  private static final int MAX_ELEMENTS = 8;

  /** A custom codec allows a result that contains itself. */
  private static final int MAX_DEPTH = 12;

  /** How many calls {@link #newestCall} looks at. */
  private static final int RECENT_CALLS = 100;

  /**
   * Where values come from, such as the {@code Order.id} in the results of {@code Place}. A whole
   * result has the name of its command as the owner, and an empty component.
   */
  record Origin(Class<?> command, boolean isResult, Slot slot, Class<?> type) {}

  /** {@code source} identifies the command in every replay of the run. */
  record Value(DrawContext source, Origin origin, Object content) {}

  private record Call(DrawContext source, Object command, @Nullable Object result) {}

  /** Indexed on demand, so that a test with a written generator pays nothing. */
  private final Queue<Call> unindexed = new ArrayDeque<>();

  private final Map<Origin, List<Value>> byOrigin = new LinkedHashMap<>();
  private final IdentityHashMap<DrawContext, List<Value>> bySource = new IdentityHashMap<>();
  private final List<List<Value>> calls = new ArrayList<>();

  void add(DrawContext source, Object command, @Nullable Object result) {
    unindexed.add(new Call(source, command, result));
  }

  /** The origins in the order of their first use, each with its oldest value first. */
  Map<Origin, List<Value>> byOrigin() {
    index();
    return byOrigin;
  }

  /** The values of one command and its result; empty if it has not succeeded in this run. */
  List<Value> of(DrawContext source) {
    index();
    return bySource.getOrDefault(source, List.of());
  }

  /** The values of the newest call that has a matching one; empty if no recent call has. */
  List<Value> newestCall(Predicate<Value> matches) {
    index();
    for (int i = calls.size() - 1; i >= Math.max(0, calls.size() - RECENT_CALLS); i--) {
      if (calls.get(i).stream().anyMatch(matches)) {
        return calls.get(i);
      }
    }
    return List.of();
  }

  private void index() {
    for (Call call = unindexed.poll(); call != null; call = unindexed.poll()) {
      Collector collector = new Collector(call);
      Slot whole = new Slot(call.command.getClass().getSimpleName(), "");
      collector.add(false, whole, call.command, 0);
      collector.add(true, whole, call.result, 0);
      for (Value value : collector.values) {
        byOrigin.computeIfAbsent(value.origin, origin -> new ArrayList<>()).add(value);
      }
      bySource.put(call.source, collector.values);
      calls.add(collector.values);
    }
  }

  /** Collects the records and single values of one call. */
  private static final class Collector {
    final List<Value> values = new ArrayList<>();
    private final Call call;

    Collector(Call call) {
      this.call = call;
    }

    void add(boolean isResult, Slot slot, @Nullable Object content, int depth) {
      if (content == null || content instanceof Boolean || depth > MAX_DEPTH) {
        return;
      }
      switch (content) {
        case Optional<?> optional -> add(isResult, slot, optional.orElse(null), depth + 1);
        case Map<?, ?> map -> {
          for (Object key : firstElements(map.keySet())) {
            add(isResult, slot, key, depth + 1);
          }
          add(isResult, slot, sorted(map.values()).toList(), depth);
        }
        case Collection<?> collection ->
            firstElements(collection).forEach(element -> add(isResult, slot, element, depth + 1));
        default -> {
          Origin origin = new Origin(call.command.getClass(), isResult, slot, content.getClass());
          values.add(new Value(call.source, origin, content));
          if (content instanceof Record) {
            addComponents(isResult, content, depth + 1);
          }
        }
      }
    }

    private void addComponents(boolean isResult, Object record, int depth) {
      Class<?> type = record.getClass();
      for (RecordComponent component : type.getRecordComponents()) {
        Slot slot = new Slot(type.getSimpleName(), component.getName());
        add(isResult, slot, Values.component(record, component.getName()), depth);
      }
    }

    private static List<?> firstElements(Collection<?> collection) {
      Stream<?> elements = collection instanceof List ? collection.stream() : sorted(collection);
      return elements.limit(MAX_ELEMENTS).toList();
    }

    /** The order of a hash table can differ between JVMs, and a seed would then not replay. */
    private static Stream<?> sorted(Collection<?> collection) {
      return collection.stream().sorted(Comparator.comparing(Values::text));
    }
  }
}
