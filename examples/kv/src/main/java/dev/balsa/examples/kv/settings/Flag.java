// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * A flag that a member knows: an option that it implements, or a row of {@link EtcdFlags}.
 *
 * @param name without dashes in front and without {@code experimental-}
 */
@NullMarked
record Flag(String name, @Nullable OptionSpec option, EtcdFlags.@Nullable Row row) {
  private static final String EXPERIMENTAL = "experimental-";

  /** The flags of a command and the rest of etcd's, by {@link #bare} name. */
  static Map<String, Flag> allOf(CommandSpec command) {
    Map<String, Flag> flags = new LinkedHashMap<>();
    for (OptionSpec option : command.options()) {
      Flag flag = new Flag(bare(option.longestName()), option, null);
      for (String name : option.names()) {
        flags.put(bare(name), flag);
      }
    }
    EtcdFlags.ROWS.forEach(row -> flags.putIfAbsent(row.name(), new Flag(row.name(), null, row)));
    return flags;
  }

  /** etcd drops the prefix when a flag matures, so both spellings name the same flag. */
  static String bare(String name) {
    int dashes = name.startsWith("--") ? 2 : name.startsWith("-") ? 1 : 0;
    int start = name.startsWith(EXPERIMENTAL, dashes) ? dashes + EXPERIMENTAL.length() : dashes;
    // etcd 3.6 spells --snapshot-catchup-entries in both ways.
    return name.substring(start).replace("-catch-up-", "-catchup-");
  }

  boolean isBoolean() {
    return option != null ? option.typeInfo().isBoolean() : row != null && row.isBoolean();
  }

  boolean isList() {
    return option != null && option.typeInfo().isMultiValue();
  }

  boolean isHelp() {
    return option != null && (option.usageHelp() || option.versionHelp());
  }

  List<String> variables() {
    String suffix = name.toUpperCase(Locale.ROOT).replace('-', '_');
    return isHelp() ? List.of() : List.of("ETCD_EXPERIMENTAL_" + suffix, "ETCD_" + suffix);
  }
}
