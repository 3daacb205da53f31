// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.kv.backup.SnapshotCommand;
import dev.balsa.examples.kv.rejoin.FeatureLevelCommand;
import dev.balsa.examples.kv.rejoin.RejoinCommand;
import dev.balsa.examples.kv.rejoin.SetPeerUrlsCommand;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.settings.EtcdFlags;
import dev.balsa.examples.kv.settings.FeatureGate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** {@code examples/kv/docs/flags.md} agrees with the command-line parsers. */
class FlagsPageTest {
  private static final String PAGE = "examples/kv/docs/flags.md";

  /** Such as "1–1024 MiB" or "0+ bytes". */
  private static final Pattern RANGE = Pattern.compile("(\\d+)(?:–(\\d+)|\\+) \\w+");

  static Stream<CommandSpec> commands() {
    return Stream.of(
            ServerCommand.parser(variable -> null),
            new CommandLine(RejoinCommand.class),
            new CommandLine(SnapshotCommand.class).getSubcommands().get("restore"),
            new CommandLine(SetPeerUrlsCommand.class),
            new CommandLine(FeatureLevelCommand.class))
        .map(CommandLine::getCommandSpec);
  }

  @ParameterizedTest
  @MethodSource("commands")
  void listsExactlyTheFlagsOfEachCommand(CommandSpec command) throws IOException {
    assertThat(Manual.rows(PAGE, command.qualifiedName()))
        .flatMap(row -> row.code(0))
        .containsExactlyInAnyOrderElementsOf(
            command.options().stream()
                .filter(option -> !option.usageHelp() && !option.versionHelp())
                .flatMap(option -> Stream.of(option.names()))
                .toList());
  }

  @Test
  void givesTheDefaultOfEachMemberFlag() throws IOException {
    CommandLine parser = ServerCommand.parser(variable -> null);
    parser.parseArgs();
    for (Manual.Row row : Manual.rows(PAGE, "balsa-kv")) {
      for (String flag : row.code(0)) {
        OptionSpec option = parser.getCommandSpec().findOption(flag);
        Object value = option.getValue();
        // A default that depends on other flags is described in words, without a code span.
        List<?> defaults = value instanceof List<?> list ? list : Stream.ofNullable(value).toList();
        assertThat(row.code(1)).as(flag).isEqualTo(defaults.stream().map(String::valueOf).toList());
      }
    }
  }

  @Test
  void numericRangesAreTheOnesEnforced() throws IOException {
    List<String> checked = new ArrayList<>();
    for (Manual.Row row : Manual.rows(PAGE, "balsa-kv")) {
      Matcher range = RANGE.matcher(row.cell(2));
      if (range.matches()) {
        String flag = row.code(0).get(0);
        long min = Long.parseLong(range.group(1));
        assertBoundary(flag, min, min - 1);
        if (range.group(2) == null) {
          configureNumber(flag, Long.MAX_VALUE);
        } else {
          long max = Long.parseLong(range.group(2));
          assertBoundary(flag, max, max + 1);
        }
        checked.add(flag);
      }
    }
    assertThat(checked).hasSizeGreaterThanOrEqualTo(7);
  }

  @Test
  void listsExactlyTheIgnoredAndTheRefusedFlags() throws IOException {
    assertThat(expand("Ignored flags", 1)).containsExactlyInAnyOrderElementsOf(names(true));
    assertThat(expand("Refused flags", 0)).containsExactlyInAnyOrderElementsOf(names(false));
    CommandSpec member = ServerCommand.parser(variable -> null).getCommandSpec();
    assertThat(EtcdFlags.ROWS).allMatch(row -> member.findOption("--" + row.name()) == null);
  }

  @Test
  void eachIgnoredFlagLogsOneLineAndEachRefusedOneStopsTheStart() {
    for (String flag : names(true)) {
      CommandLine parser = ServerCommand.parser(variable -> null);
      parser.parseArgs(flag + "=1");
      assertThat(parser.<ServerCommand>getCommand().warnings(Map.of()))
          .singleElement()
          .asString()
          .startsWith("ignoring " + flag + ": ");
    }
    for (String flag : names(false)) {
      assertThatThrownBy(() -> configure(Map.of(), flag + "=other"))
          .isInstanceOf(ParameterException.class)
          .hasMessageStartingWith(flag + " is not supported");
    }
  }

  @Test
  void listsEachGateWithItsStage() throws IOException {
    assertThat(Manual.rows(PAGE, "Feature gates"))
        .flatMap(row -> row.code(0).stream().map(gate -> gate + " " + row.cell(1)).toList())
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(FeatureGate.values())
                .map(gate -> gate.title() + " " + gate.stage().name().toLowerCase(Locale.ROOT))
                .toList());
  }

  private static List<String> names(boolean ignored) {
    return EtcdFlags.ROWS.stream()
        .filter(row -> ignored == (row.harmless() == null))
        .map(row -> "--" + row.name())
        .toList();
  }

  /** The flags that a table names, where "*" stands for any text. */
  private static List<String> expand(String heading, int column) throws IOException {
    List<String> flags = new ArrayList<>();
    for (Manual.Row row : Manual.rows(PAGE, heading)) {
      for (String glob : row.code(column)) {
        List<String> matches =
            Stream.concat(names(true).stream(), names(false).stream())
                .filter(flag -> flag.matches(glob.replace("*", ".*")))
                .toList();
        assertThat(matches).as(glob).isNotEmpty();
        flags.addAll(matches);
      }
    }
    return flags;
  }

  private static void assertBoundary(String flag, long accepted, long refused) {
    configureNumber(flag, accepted);
    assertThatThrownBy(() -> configureNumber(flag, refused))
        .isInstanceOf(ParameterException.class)
        .hasMessageStartingWith(flag);
  }

  private static void configureNumber(String flag, long value) {
    Map<String, String> environment = new HashMap<>();
    if (flag.equals("--heartbeat-interval")) {
      environment.put("ETCD_ELECTION_TIMEOUT", Long.toString(10 * value));
    }
    configure(environment, flag + "=" + value);
  }

  private static void configure(Map<String, String> environment, String... flags) {
    CommandLine parser = ServerCommand.parser(environment::get);
    parser.parseArgs(flags);
    assertThat(parser.<ServerCommand>getCommand().call()).isNotNull();
  }
}
