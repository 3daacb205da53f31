// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.RaftConfig;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.TransportOptions;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the names, defaults and numeric ranges in {@code docs/5-reference/settings.md}. */
@Tag("slow")
class ConfigurationPageTest {
  private static final String PAGE = "docs/5-reference/settings.md";
  private static final Pattern QUANTITY = Pattern.compile("(-?[\\d,]+)(?: (\\w+))?");
  private static final Pattern RANGE =
      Pattern.compile("≥?([\\d,]+(?: \\w+)??)(?: to ([\\d,]+(?: \\w+)?))?");

  /** In bytes or milliseconds. Any other unit is a count. */
  private static final Map<String, Long> UNITS =
      Map.of(
          "KiB",
          1L << 10,
          "MiB",
          1L << 20,
          "s",
          1000L,
          "minute",
          60_000L,
          "hours",
          3_600_000L,
          "days",
          86_400_000L);

  /** The fields of the options that set more than one. */
  private static final Map<String, List<String>> FIELDS =
      Map.of(
          "withDiskBound", List.of("diskFactor", "diskSegments"),
          "preset", List.of(),
          "keepAlive", List.of("pingInterval", "idleTimeout"),
          "reconnect", List.of("reconnectMin", "reconnectMax"));

  /** A builder, and the heading of its table. */
  record Builder(String heading, Supplier<Object> create) {
    Map<String, List<String>> rows() throws IOException {
      return Page.read(PAGE).table(heading);
    }

    String cell(List<String> row, String column) throws IOException {
      return row.get(Page.read(PAGE).columns(heading).indexOf(column));
    }

    Map<String, Method> setters() {
      Class<?> type = create.get().getClass();
      Map<String, Method> setters = new TreeMap<>();
      for (Method method : type.getMethods()) {
        if (method.getReturnType() == type && !Modifier.isStatic(method.getModifiers())) {
          setters.put(method.getName(), method);
        }
      }
      return setters;
    }

    @Override
    public String toString() {
      return heading;
    }
  }

  /** The builders of settings, whose tables have a range column. */
  static List<Builder> settings() {
    return List.of(
        new Builder("NodeOptions", NodeOptions::builder),
        new Builder("RaftConfig", () -> RaftConfig.builder(new MemberId(1, 1))),
        new Builder("WalConfig", () -> WalConfig.of(Path.of("unused"))),
        new Builder("TransportOptions", ConfigurationPageTest::transportOptions));
  }

  static List<Builder> builders() {
    List<Builder> builders = new ArrayList<>(settings());
    builders.add(new Builder("RaftNodeBuilder", RaftNode::builder));
    builders.add(new Builder("RaftHostBuilder", RaftHost::builder));
    builders.add(new Builder("NettyTransport.Builder", NettyTransport::builder));
    return builders;
  }

  private static TransportOptions transportOptions() {
    List<TransportOptions> options = new ArrayList<>();
    NettyTransport.builder().options(options::add);
    return options.get(0);
  }

  @ParameterizedTest
  @MethodSource("builders")
  void everyOptionHasARowAndEveryRowAnOption(Builder builder) throws IOException {
    assertThat(builder.rows().keySet())
        .as("rows under '%s' in %s", builder, PAGE)
        .containsExactlyInAnyOrderElementsOf(builder.setters().keySet());
  }

  @ParameterizedTest
  @MethodSource("settings")
  void defaultsMatchTheCode(Builder builder) throws Exception {
    Object defaults = build(builder.create().get());
    for (Map.Entry<String, List<String>> row : builder.rows().entrySet()) {
      String option = row.getKey();
      String cell = builder.cell(row.getValue(), "default");
      List<String> fields = FIELDS.getOrDefault(option, List.of(fieldOf(option)));
      for (int i = 0; i < fields.size(); i++) {
        Object actual = value(defaults, fields.get(i));
        if (actual instanceof Long || actual instanceof Boolean) {
          Object documented =
              cell.equals("as above")
                  ? value(NodeOptions.DEFAULTS, option)
                  : parse(cell.split("; ", -1)[i]);
          assertThat(documented).as("default of %s.%s", builder, option).isEqualTo(actual);
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("settings")
  void numericRangesMatchTheCode(Builder builder) throws Exception {
    int probed = 0;
    for (Map.Entry<String, List<String>> row : builder.rows().entrySet()) {
      String cell = builder.cell(row.getValue(), "range");
      Matcher range = RANGE.matcher(cell);
      if (!range.matches() || !(cell.startsWith("≥") || cell.contains(" to "))) {
        continue;
      }
      Method setter = builder.setters().get(row.getKey());
      checkLimit(builder, setter, (Long) parse(range.group(1)), -1);
      if (range.group(2) != null) {
        checkLimit(builder, setter, (Long) parse(range.group(2)), 1);
      }
      probed++;
    }
    assertThat(probed).isGreaterThanOrEqualTo(5);
  }

  private static void checkLimit(Builder builder, Method setter, long limit, int outward) {
    assertThatCode(() -> set(builder, setter, limit))
        .as("%s.%s(%d)", builder, setter.getName(), limit)
        .doesNotThrowAnyException();
    assertThatThrownBy(
            () -> set(builder, setter, limit + outward),
            "%s.%s(%d)",
            builder,
            setter.getName(),
            limit + outward)
        .hasCauseInstanceOf(IllegalArgumentException.class);
  }

  private static void set(Builder builder, Method setter, long value) throws Exception {
    Class<?> type = setter.getParameterTypes()[0];
    Object argument = value;
    if (type == Duration.class) {
      argument = Duration.ofMillis(value);
    } else if (type == int.class) {
      argument = Math.toIntExact(value);
    }
    build(setter.invoke(builder.create().get(), argument));
  }

  /** Calls {@code build()} if there is one; other settings objects validate in their setters. */
  private static Object build(Object builder) throws ReflectiveOperationException {
    for (Method method : builder.getClass().getMethods()) {
      if (method.getName().equals("build")) {
        return method.invoke(builder);
      }
    }
    return builder;
  }

  private static String fieldOf(String option) {
    return option.startsWith("with")
        ? Character.toLowerCase(option.charAt(4)) + option.substring(5)
        : option;
  }

  /** A field's value, with numbers and durations as {@code Long}. */
  private static Object value(Object settings, String name) throws ReflectiveOperationException {
    Object value;
    if (settings instanceof NodeOptions) {
      value = NodeOptions.class.getMethod(name).invoke(settings);
    } else {
      Field field = settings.getClass().getDeclaredField(name);
      field.setAccessible(true);
      value = field.get(settings);
    }
    if (value instanceof Duration duration) {
      return duration.toMillis();
    }
    return value instanceof Number number ? (Object) number.longValue() : value;
  }

  private static Object parse(String text) {
    if (text.equals("true") || text.equals("false")) {
      return Boolean.valueOf(text);
    }
    Matcher quantity = QUANTITY.matcher(text);
    assertThat(quantity.matches()).as("'%s' is a number with an optional unit", text).isTrue();
    long unit = quantity.group(2) == null ? 1 : UNITS.getOrDefault(quantity.group(2), 1L);
    return Long.parseLong(quantity.group(1).replace(",", "")) * unit;
  }
}
