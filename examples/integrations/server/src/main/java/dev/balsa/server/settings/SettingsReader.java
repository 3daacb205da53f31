// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.settings;

import static dev.balsa.server.settings.Setting.CONFIG;
import static dev.balsa.server.settings.Setting.DEV;
import static dev.balsa.server.settings.Setting.MEMBERS;
import static dev.balsa.server.settings.Setting.PEER_BIND;
import static dev.balsa.server.settings.Setting.REMOTE_BIND;
import static dev.balsa.server.settings.SettingException.naming;
import static dev.balsa.server.settings.SettingException.require;

import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects settings from several sources, of which a later one overrides an earlier one. An empty
 * value restores the default.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class SettingsReader {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsReader.class);

  /** As in {@code members.2}, {@code join[0]} and {@code BALSA_MEMBERS_2}. */
  private static final Pattern ITEM = Pattern.compile("(.+)[._\\[](\\d+)[_\\]]?");

  private static final Pattern UNEXPANDED = Pattern.compile("\\$[{(]|^\\$\\w|^%\\w+%");
  private static final Pattern CURLY_QUOTES =
      Pattern.compile("[\\u2018\\u201c](.*)[\\u2019\\u201d]");

  /** {@code item} is empty if the name stands for the whole value. */
  private record Name(Setting setting, String item) {
    static Optional<Name> of(String text) {
      Matcher item = ITEM.matcher(text);
      return item.matches()
          ? Setting.named(item.group(1))
              .filter(each -> each.syntax.isList())
              .map(each -> new Name(each, item.group(2)))
          : Setting.named(text).map(each -> new Name(each, ""));
    }
  }

  private final Map<Setting, String> texts = new EnumMap<>(Setting.class);
  private final Map<String, String> appTexts = new HashMap<>();
  private @Nullable String optionalHttpBind;

  private SettingsReader() {}

  /**
   * Reads the program's defaults, the file that {@code config} names, the environment, and then
   * what is given.
   */
  public static Settings read(
      Map<?, ?> defaults, Map<String, String> environment, List<Map.Entry<String, String>> given) {
    List<Map.Entry<String, String>> variables = variables(environment);
    SettingsReader reader = new SettingsReader().add(entries(defaults)).add(variables).add(given);
    String file = reader.texts.get(CONFIG);
    if (file != null) {
      reader = new SettingsReader().add(entries(defaults)).addFile(file).add(variables).add(given);
    }
    reader.chooseFreePorts();
    if (reader.parse().isOn(DEV)) {
      reader.optionalHttpBind = DevMode.optionalHttpBind(reader.texts);
      DevMode.addDefaults(reader.texts);
      DevMode.check(reader.parse());
    }
    return reader.parse();
  }

  /** A program's values as text. */
  public static List<Map.Entry<String, String>> entries(Map<?, ?> values) {
    List<Map.Entry<String, String>> entries = new ArrayList<>();
    values.forEach(
        (name, value) -> entries.add(Map.entry(String.valueOf(name), Objects.toString(value, ""))));
    return entries;
  }

  /** Reads {@code --name=value}, {@code --name value} and {@code --flag}. */
  public static List<Map.Entry<String, String>> arguments(String... arguments) {
    List<Map.Entry<String, String>> entries = new ArrayList<>();
    Deque<String> rest = new ArrayDeque<>(List.of(arguments));
    while (!rest.isEmpty()) {
      String argument = rest.remove();
      require(
          argument.startsWith("--"),
          printable(argument),
          "is not an option; write --name=value, or --config=FILE");
      String[] parts = argument.substring(2).split("=", 2);
      Setting setting = Settings.isApp(parts[0]) ? null : known(parts[0]).setting;
      if (parts.length == 2) {
        entries.add(Map.entry(parts[0], parts[1]));
      } else if (!rest.isEmpty() && !rest.element().startsWith("--")) {
        entries.add(Map.entry(parts[0], rest.remove()));
      } else if (setting == null || setting.syntax == Syntax.FLAG) {
        entries.add(Map.entry(parts[0], "true"));
      } else {
        throw new SettingException(
            setting.property(), "needs a value; write " + argument + "=VALUE");
      }
    }
    return entries;
  }

  private static List<Map.Entry<String, String>> variables(Map<String, String> environment) {
    Map<String, String> known = new TreeMap<>();
    environment.forEach(
        (name, value) -> {
          if (Settings.isApp(name)) {
            known.put(name, value);
            return;
          }
          if (!name.startsWith("BALSA_") || name.equals("BALSA_JAVA_OPTS")) {
            return;
          }
          if (Name.of(name).isPresent()) {
            known.put(name, value);
          } else {
            // Not an error: Kubernetes sets variables such as BALSA_PORT for a service named balsa.
            LOG.warn(
                "ignoring the unknown environment variable {}; {}",
                printable(name),
                Suggestions.forName(name));
          }
        });
    return entries(known);
  }

  private SettingsReader addFile(String file) {
    List<Map.Entry<String, String>> entries =
        SettingsFile.read(naming("balsa.config", () -> Path.of(file)));
    Map<Name, String> seen = new HashMap<>();
    Map<String, String> seenOfApp = new HashMap<>();
    for (Map.Entry<String, String> entry : entries) {
      if (Settings.isApp(entry.getKey())) {
        // The error leaves the values out, because they may be secrets.
        String earlier = seenOfApp.put(Setting.plain(entry.getKey()), entry.getValue());
        require(
            earlier == null || earlier.equals(entry.getValue()),
            file,
            "sets " + printable(entry.getKey()) + " to two values; remove one");
        continue;
      }
      Name name = naming(file, () -> known(entry.getKey()));
      require(name.setting != CONFIG, file, "cannot include another file; remove balsa.config");
      String earlier = seen.put(name, entry.getValue());
      require(
          earlier == null || earlier.equals(entry.getValue()),
          file,
          "sets %s to both '%s' and '%s'; remove one"
              .formatted(entry.getKey(), earlier, entry.getValue()));
    }
    return add(entries);
  }

  private SettingsReader add(List<Map.Entry<String, String>> source) {
    Set<Setting> replaced = EnumSet.noneOf(Setting.class);
    for (Map.Entry<String, String> entry : withItemsInOrder(source)) {
      Matcher curly = CURLY_QUOTES.matcher(entry.getValue());
      String text = Syntax.unquoted(curly.matches() ? curly.group(1) : entry.getValue());
      if (Settings.isApp(entry.getKey())) {
        appTexts.compute(Setting.plain(entry.getKey()), (_, earlier) -> text);
        continue;
      }
      Name name = known(entry.getKey());
      if (text == null) {
        require(
            name.item.isEmpty(),
            entry.getKey(),
            "is empty; give it a value, or set the whole list");
        texts.remove(name.setting);
      } else if (name.setting == MEMBERS && !name.item.isEmpty() && !text.contains("=")) {
        putMember(name.item, text);
      } else if (replaced.add(name.setting) || name.item.isEmpty()) {
        texts.put(name.setting, text);
      } else {
        texts.merge(name.setting, text, (list, item) -> list + "," + item);
      }
    }
    return this;
  }

  /** Sorts the items of each list by their indexes. All other entries keep their places. */
  private static List<Map.Entry<String, String>> withItemsInOrder(
      List<Map.Entry<String, String>> source) {
    Map<Setting, Deque<Map.Entry<String, String>>> items = new EnumMap<>(Setting.class);
    source.stream()
        .filter(SettingsReader::isOrderedItem)
        .sorted(Comparator.comparing(entry -> new BigInteger(known(entry.getKey()).item)))
        .forEach(
            entry ->
                items
                    .computeIfAbsent(known(entry.getKey()).setting, any -> new ArrayDeque<>())
                    .add(entry));
    List<Map.Entry<String, String>> sorted = new ArrayList<>(source);
    sorted.replaceAll(
        entry ->
            isOrderedItem(entry)
                ? Objects.requireNonNull(items.get(known(entry.getKey()).setting)).remove()
                : entry);
    return sorted;
  }

  /** The order of the members has no meaning, and the number may be an id. */
  private static boolean isOrderedItem(Map.Entry<String, String> entry) {
    return Name.of(entry.getKey())
        .filter(name -> !name.item.isEmpty() && name.setting != MEMBERS)
        .isPresent();
  }

  private void putMember(String id, String address) {
    List<String> members = new ArrayList<>(members());
    members.removeIf(member -> member.matches(id + "\\s*=.*"));
    members.add(id + "=" + address);
    texts.put(MEMBERS, String.join(",", members));
  }

  private List<String> members() {
    return Syntax.addresses(List.of(texts.getOrDefault(MEMBERS, "").split(",", -1)));
  }

  /** The listeners cannot choose, because these addresses go into the group's configuration. */
  private void chooseFreePorts() {
    for (Setting setting : List.of(MEMBERS, PEER_BIND, REMOTE_BIND)) {
      if (setting != MEMBERS || members().size() == 1) {
        texts.computeIfPresent(setting, (_, text) -> ListenAddress.withFreePort(text).orElse(text));
      }
    }
  }

  private Settings parse() {
    Map<Setting, Object> values = new EnumMap<>(Setting.class);
    texts.forEach(
        (setting, text) -> {
          require(
              !UNEXPANDED.matcher(text).find(),
              setting.property(),
              "'%s' has a variable, which is not expanded; write the value, or set BALSA_%s"
                  .formatted(printable(text), setting.name()));
          values.put(setting, naming(setting.property(), () -> setting.syntax.parse(text)));
        });
    return new Settings(values, appTexts, optionalHttpBind);
  }

  private static Name known(String name) {
    return Name.of(name)
        .orElseThrow(
            () ->
                new SettingException(printable(name), "is unknown; " + Suggestions.forName(name)));
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), 200)).replaceAll("\\p{C}", "?");
  }
}
