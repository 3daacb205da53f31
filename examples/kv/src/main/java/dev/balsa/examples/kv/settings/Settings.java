// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Merges a member's command line, environment and configuration file by etcd's rules: a flag
 * overrides its variable, and a configuration file replaces both. No warning or refusal shows a
 * value, which may be a secret.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class Settings {
  /** Repeating one of these adds to it: the gates as in etcd, the URLs as in earlier releases. */
  private static final Set<String> CUMULATIVE =
      Set.of(
          "feature-gates",
          "listen-client-urls",
          "advertise-client-urls",
          "listen-metrics-urls",
          "initial-advertise-peer-urls");

  /** These say where existing data is, so their reader decides what white space means. */
  private static final Set<String> UNTRIMMED = Set.of("name", "data-dir");

  /** For these, earlier releases gave an empty value on the command line a meaning. */
  private static final Set<String> MAY_BE_EMPTY = Set.of("data-dir", "initial-cluster-token");

  private final Map<String, Flag> flags;
  private final Map<String, Setting> given = new LinkedHashMap<>();
  private final List<String> warnings = new ArrayList<>();
  private boolean hasFile;

  private Settings(CommandSpec command) {
    flags = Flag.allOf(command);
  }

  /**
   * Reads the settings of a command.
   *
   * @param environment returns the value of a variable, or null
   * @throws IllegalArgumentException naming what is malformed, unknown or refused
   */
  public static Settings read(
      CommandSpec command, List<String> words, Function<String, @Nullable String> environment) {
    Settings settings = new Settings(command);
    settings.readWords(words);
    if (settings.given.values().stream().anyMatch(setting -> setting.flag().isHelp())) {
      settings.given.values().removeIf(setting -> !setting.flag().isHelp());
      return settings;
    }
    Flag fileFlag = Objects.requireNonNull(settings.flags.get("config-file"));
    settings.readVariables(fileFlag, environment);
    Setting file = settings.given.get("config-file");
    if (file == null || file.value().isBlank()) {
      // By name: a flag is listed under each of its names, and hashing it slows the start.
      Set<String> read = new HashSet<>(Set.of(fileFlag.name()));
      for (Flag flag : settings.flags.values()) {
        if (read.add(flag.name())) {
          settings.readVariables(flag, environment);
        }
      }
    } else {
      settings.readFile(file.value().strip());
    }
    settings.checkUnimplemented();
    return settings;
  }

  /**
   * Go's flag syntax: one or two dashes; a value after "=" or, unless boolean, in the next word.
   */
  private void readWords(List<String> words) {
    boolean hasEnded = false;
    for (int i = 0; i < words.size(); i++) {
      String[] parts = words.get(i).split("=", 2);
      String name = parts[0].strip();
      if (parts.length == 1 && (name.isEmpty() || name.equals("--"))) {
        hasEnded |= !name.isEmpty();
        continue;
      }
      if (hasEnded || !name.startsWith("-")) {
        throw new IllegalArgumentException(
            "Unmatched argument at index %d: '%s'; write --flag=value, also for a boolean"
                .formatted(i, name));
      }
      Flag flag = flags.get(Flag.bare(name));
      if (flag == null) {
        throw new IllegalArgumentException("Unknown option: '" + name + "'");
      }
      if (parts.length == 1 && !flag.isBoolean() && ++i == words.size()) {
        throw new IllegalArgumentException(name + " needs a value");
      }
      String value = parts.length == 2 ? parts[1] : flag.isBoolean() ? "true" : words.get(i);
      // An unexpanded template must not switch a security setting off.
      if (flag.isBoolean() && value.isBlank()) {
        throw new IllegalArgumentException(name + ": '' is neither true nor false");
      }
      Setting earlier = given.get(flag.name());
      if (earlier != null && !earlier.value().isBlank() && CUMULATIVE.contains(flag.name())) {
        value = earlier.value() + "," + value;
      }
      given.put(flag.name(), new Setting(flag, value, name));
    }
  }

  private void readVariables(Flag flag, Function<String, @Nullable String> environment) {
    Setting word = given.get(flag.name());
    for (String variable : flag.variables()) {
      String value = environment.apply(variable);
      if (value == null || value.isBlank()) {
        continue;
      }
      Setting first = given.putIfAbsent(flag.name(), new Setting(flag, value, variable));
      if (first == null || first.value().strip().equals(value.strip())) {
        continue;
      }
      if (word == null) {
        throw new IllegalArgumentException(
            first.origin()
                + " and "
                + variable
                + " are the same setting but differ; unset one of them");
      }
      warnings.add(variable + " is overridden by " + word.origin());
    }
  }

  private void readFile(String file) {
    hasFile = true;
    given.remove("config-file");
    for (Setting setting : given.values()) {
      warnings.add("ignoring " + setting.origin() + ": --config-file replaces all other flags");
    }
    given.clear();
    for (Setting setting : new ConfigFile(file, flags, warnings::add).read()) {
      Setting earlier = given.put(setting.flag().name(), setting);
      if (earlier != null && !earlier.value().equals(setting.value())) {
        warnings.add(earlier.origin() + " is overridden by " + setting.origin());
      }
    }
  }

  private void checkUnimplemented() {
    List<String> refusals = new ArrayList<>();
    for (Setting setting : given.values()) {
      EtcdFlags.Row row = setting.flag().row();
      if (row == null || setting.value().isBlank()) {
        continue;
      }
      String redundancy = redundancy(row.name());
      if (redundancy != null) {
        warnings.add("ignoring " + setting.origin() + ": " + redundancy);
      } else if (row.harmless() == null) {
        warnings.add("ignoring " + setting.origin() + ": " + row.reason());
      } else if (!setting.value().strip().matches(row.harmless())) {
        String remedy = row.name().endsWith("ca-file") ? "renamed" : "unset";
        refusals.add(
            setting.origin() + " is not supported and must be " + remedy + ": " + row.reason());
      }
    }
    if (!refusals.isEmpty()) {
      throw new IllegalArgumentException(String.join("\n", refusals));
    }
  }

  /** Why another setting makes a refused flag harmless; null if none does. */
  private @Nullable String redundancy(String name) {
    return switch (name) {
      case "ca-file", "peer-ca-file" -> {
        String successor = name.replace("ca-file", "trusted-ca-file");
        yield value(successor).isEmpty() ? null : "--" + successor + " replaces it";
      }
      case "wal-dir" ->
          walDirectory().filter(WalDirectory::isInDataDirectory).isPresent()
              ? "the log is kept directly in --data-dir"
              : null;
      default -> null;
    };
  }

  /** Empty unless both {@code --wal-dir} and {@code --data-dir} are set. */
  public Optional<WalDirectory> walDirectory() {
    return value("wal-dir").isEmpty() || value("data-dir").isEmpty()
        ? Optional.empty()
        : Optional.of(new WalDirectory(Path.of(value("wal-dir")), Path.of(value("data-dir"))));
  }

  private String value(String name) {
    Setting setting = given.get(name);
    return setting == null ? "" : setting.value().strip();
  }

  /** The implemented settings as picocli reads them: each once, trimmed, and none that is empty. */
  public List<String> arguments() {
    List<String> arguments = new ArrayList<>();
    for (Setting setting : given.values()) {
      Flag flag = setting.flag();
      if (flag.option() == null) {
        continue;
      }
      String name = flag.option().longestName();
      if (flag.isHelp()) {
        arguments.add(name);
      } else if (!setting.value().isBlank()) {
        arguments.add(name + "=" + trimmed(setting));
      } else if (MAY_BE_EMPTY.contains(flag.name())) {
        arguments.addAll(List.of(name, ""));
      }
    }
    return arguments;
  }

  private static String trimmed(Setting setting) {
    if (!setting.flag().isList()) {
      return UNTRIMMED.contains(setting.flag().name()) ? setting.value() : setting.value().strip();
    }
    List<String> items =
        Stream.of(setting.value().split(","))
            .map(String::strip)
            .filter(item -> !item.isEmpty())
            .toList();
    return items.isEmpty() ? "," : String.join(",", items);
  }

  /** The error message, followed by where the flags that it names were set, unless as flags. */
  public String withOrigins(String message) {
    List<String> origins =
        given.values().stream()
            .filter(setting -> !setting.origin().startsWith("-"))
            .filter(
                setting ->
                    Pattern.compile("--(experimental-)?" + setting.flag().name() + "(?![a-z-])")
                        .matcher(message)
                        .find())
            .map(Setting::origin)
            .toList();
    String where = hasFile ? " (set by " : " (set in the environment: ";
    return origins.isEmpty() ? message : message + where + String.join(", ", origins) + ")";
  }

  /** One line for each setting, and each {@code ETCD_*} variable among these, without effect. */
  public List<String> warnings(Map<String, String> environment) {
    Set<String> known = new TreeSet<>();
    flags.values().forEach(flag -> known.addAll(flag.variables()));
    List<String> lines = new ArrayList<>(warnings);
    for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
      String name = variable.getKey();
      if (!name.startsWith("ETCD_") || variable.getValue().isBlank()) {
        continue;
      }
      if (!known.contains(name)) {
        lines.add("ignoring the unknown or unsupported environment variable " + name);
      } else if (hasFile && !name.equals("ETCD_CONFIG_FILE")) {
        lines.add("ignoring " + name + ": --config-file replaces the environment");
      }
    }
    // A line break in a name must not forge a log line.
    return lines.stream().map(line -> line.replaceAll("\\p{Cc}", "?")).toList();
  }
}
