// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.jdbc.RowMapper;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.shape.Defaults;
import dev.balsa.raft.service.shape.Shape;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Implements {@link RowMapper#of}. Stored commands depend on these rules. Immutable. */
@NullMarked
public final class RecordMapper<T> implements RowMapper<T> {
  public static final ClassValue<RecordMapper<?>> BY_TYPE =
      new ClassValue<>() {
        @Override
        protected RecordMapper<?> computeValue(Class<?> type) {
          try {
            return new RecordMapper<>(type);
          } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("cannot inspect the record " + type.getName(), e);
          }
        }
      };

  /** The type is boxed and without its Optional. Only a component with Since has a default. */
  private record Component(
      String name, Class<?> type, boolean isOptional, int since, @Nullable Object absent) {}

  private final List<Component> components = new ArrayList<>();
  private final Constructor<T> constructor;

  private RecordMapper(Class<T> type) throws ReflectiveOperationException {
    List<Class<?>> parameters = new ArrayList<>();
    for (RecordComponent each : type.getRecordComponents()) {
      parameters.add(each.getType());
      Class<?> boxed = MethodType.methodType(each.getType()).wrap().returnType();
      Since since = type.getDeclaredField(each.getName()).getAnnotation(Since.class);
      Object absent = Defaults.of(new Shape(Shape.Kind.SCALAR, boxed.getSimpleName(), List.of()));
      boolean hasDefault = since != null && since.value() > 1 && boxed.isInstance(absent);
      boolean isOptional = boxed == Optional.class;
      if (isOptional
          && each.getGenericType() instanceof ParameterizedType optional
          && optional.getActualTypeArguments()[0] instanceof Class<?> element) {
        boxed = element;
      }
      components.add(
          new Component(
              each.getName(),
              boxed,
              isOptional,
              since == null ? 1 : since.value(),
              hasDefault ? absent : null));
    }
    constructor = type.getDeclaredConstructor(parameters.toArray(Class<?>[]::new));
    if (!constructor.trySetAccessible()) {
      throw new IllegalArgumentException(
          "cannot create a %s; add \"opens %s to dev.balsa.raft, dev.balsa.jdbc;\" to its module"
              .formatted(type.getName(), type.getPackageName()));
    }
  }

  @Override
  public T map(ResultSet row) throws SQLException {
    return forColumns(row.getMetaData(), () -> 1).map(row);
  }

  /**
   * Matches the names for one result. It is not cached, because a migration changes SELECT *.
   *
   * @param version the application version; a component of a later one may lack its column
   */
  public RowMapper<T> forColumns(ResultSetMetaData result, IntSupplier version)
      throws SQLException {
    List<String> labels = new ArrayList<>();
    for (int column = 1; column <= result.getColumnCount(); column++) {
      labels.add(result.getColumnLabel(column));
    }
    List<String> keys = labels.stream().map(RecordMapper::key).toList();
    int[] columns = new int[components.size()]; // 0 if the column is missing
    for (int i = 0; i < columns.length; i++) {
      Component component = components.get(i);
      String key = key(component.name);
      columns[i] = keys.indexOf(key) + 1;
      // After the raise, the default would hide a misspelled name.
      if (columns[i] == 0 && (component.absent == null || component.since <= version.getAsInt())) {
        throw mismatch(
            component, labels, "no column has its name; select one, or name one with AS");
      } else if (columns[i] != keys.lastIndexOf(key) + 1) {
        throw mismatch(component, labels, "several columns have its name; rename one with AS");
      }
    }
    return row -> {
      @Nullable Object[] values = new Object[columns.length];
      for (int i = 0; i < values.length; i++) {
        Component component = components.get(i);
        values[i] = columns[i] == 0 ? component.absent : read(component, row, columns[i], labels);
      }
      return create(values);
    };
  }

  private Object read(Component component, ResultSet row, int column, List<String> labels)
      throws SQLException {
    Object stored = ExactValues.stored(row, column);
    if (stored == null) {
      if (component.isOptional) {
        return Optional.empty();
      }
      throw mismatch(component, labels, "its column is NULL; use an Optional, or COALESCE");
    }
    Object value = ExactValues.convert(stored, component.type);
    if (value == null) {
      // The message leaves out the value, because it reaches logs and remote callers.

      throw mismatch(
          component,
          labels,
          "its column's %s does not convert exactly to %s; change the component's type, or CAST the column"
              .formatted(stored.getClass().getSimpleName(), component.type.getSimpleName()));
    }
    return component.isOptional ? Optional.of(value) : value;
  }

  private T create(@Nullable Object[] values) {
    try {
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      // As from a direct call, so that a rejection stays one, and so does an OutOfMemoryError.
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException own ? own : new IllegalStateException(e);
    }
  }

  private IllegalStateException mismatch(Component component, List<String> labels, String problem) {
    return new IllegalStateException(
        "cannot read %s.%s from the columns %s: %s"
            .formatted(
                constructor.getDeclaringClass().getSimpleName(), component.name, labels, problem));
  }

  private static String key(String name) {
    return name.replace("_", "").toLowerCase(Locale.ROOT);
  }
}
