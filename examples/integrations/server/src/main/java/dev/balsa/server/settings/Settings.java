// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.settings;

import static dev.balsa.server.settings.SettingException.require;

import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The value of each {@link Setting}. The accessors for numbers and durations need a value or a
 * default.
 *
 * <p><b>Threads.</b> Immutable.
 */
@NullMarked
public final class Settings {
  private static final Pattern APP_NAME = Pattern.compile("(?i)(balsa[._])?app[._].+");

  private final Map<Setting, Object> values = new EnumMap<>(Setting.class);

  /** The service's own settings, by their {@linkplain Setting#plain plain} names. */
  private final Map<String, String> appTexts;

  private final @Nullable String optionalHttpBind;

  /** Takes parsed values, with sizes in bytes, and adds the defaults. */
  public Settings(Map<Setting, Object> given) {
    this(given, Map.of(), null);
  }

  Settings(
      Map<Setting, Object> given, Map<String, String> appTexts, @Nullable String optionalHttpBind) {
    this.optionalHttpBind = optionalHttpBind;
    this.appTexts = Map.copyOf(appTexts);
    for (Setting each : Setting.values()) {
      if (!each.defaultText.isEmpty()) {
        values.put(each, each.syntax.parse(each.defaultText));
      }
    }
    values.putAll(given);
  }

  static boolean isApp(String name) {
    return APP_NAME.matcher(name).matches();
  }

  /** One of the service's own settings. */
  public Optional<String> appText(String name) {
    require(
        isApp(name), name, "is not one of the service's own settings; begin its name with app.");
    return Optional.ofNullable(appTexts.get(Setting.plain(name)));
  }

  /** Where {@code dev} serves plain HTTP if it can, although no setting asks for it. */
  public Optional<String> optionalHttpBind() {
    return Optional.ofNullable(optionalHttpBind);
  }

  public Optional<Object> find(Setting setting) {
    return Optional.ofNullable(values.get(setting));
  }

  public boolean has(Setting setting) {
    return values.containsKey(setting);
  }

  public @Nullable String text(Setting setting) {
    return (String) values.get(setting);
  }

  public boolean isOn(Setting setting) {
    return (Boolean) values.getOrDefault(setting, false);
  }

  public long number(Setting setting) {
    return ((Number) find(setting).orElseThrow()).longValue();
  }

  public int count(Setting setting) {
    return Math.toIntExact(number(setting));
  }

  /** A size that must fit an {@code int}. */
  public int intBytes(Setting setting) {
    long bytes = number(setting);
    require(
        bytes >= 0 && bytes <= Integer.MAX_VALUE,
        setting.property(),
        "must be positive and below 2GB, but is " + bytes + "B");
    return (int) bytes;
  }

  public Duration duration(Setting setting) {
    return (Duration) find(setting).orElseThrow();
  }

  /** Empty if the setting has no value. */
  public List<String> list(Setting setting) {
    return ((List<?>) values.getOrDefault(setting, List.of()))
        .stream().map(String::valueOf).toList();
  }
}
