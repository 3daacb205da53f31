// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The parser of every {@code balsa-kv} command. It takes values literally, and looks up flags that
 * are not on the command line in the environment, under each of their names.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public class LiteralParser extends CommandLine {
  private final Function<String, @Nullable String> environment;

  /**
   * A parser for a picocli command and its subcommands.
   *
   * @param environment returns the value of a variable, or null
   */
  @SuppressWarnings("this-escape") // no subclass overrides these setters
  public LiteralParser(Object command, Function<String, @Nullable String> environment) {
    super(command);
    this.environment = environment;
    setExpandAtFiles(false);
    setInterpolateVariables(false);
    setTrimQuotes(false);
    // Otherwise -heartbeat-interval is read as -h, which prints the help and exits with 0.
    setPosixClusteredShortOptionsAllowed(false);
    registerConverter(boolean.class, LiteralParser::truthValue);
    registerConverter(Boolean.class, LiteralParser::truthValue);
    setDefaultValueProvider(defaults(environment));
  }

  static IDefaultValueProvider defaults(Function<String, @Nullable String> environment) {
    return argument -> {
      List<String> set = variablesSet(argument, environment);
      return set.isEmpty() ? null : environment.apply(set.get(0));
    };
  }

  /** The variables of this flag that have a value. An empty one counts as unset, as in etcd. */
  private static List<String> variablesSet(
      ArgSpec argument, Function<String, @Nullable String> environment) {
    List<String> set = new ArrayList<>();
    for (String variable : variables(argument)) {
      String value = environment.apply(variable);
      if (value != null && !value.isEmpty()) {
        set.add(variable);
      }
    }
    return set;
  }

  /** The environment variables from which this flag is read. */
  static List<String> variables(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || option.usageHelp() || option.versionHelp()) {
      return List.of();
    }
    return Arrays.stream(option.names())
        .map(flag -> "ETCD_" + flag.substring(2).toUpperCase(Locale.ROOT).replace('-', '_'))
        .toList();
  }

  @Override
  public ParseResult parseArgs(String... arguments) {
    String[] explicit = arguments.clone();
    for (int i = 0; i < explicit.length && !explicit[i].equals("--"); i++) {
      String[] parts = explicit[i].split("=", 2);
      OptionSpec option = getCommandSpec().optionsMap().get(parts[0]);
      // picocli reads a bare boolean flag as the opposite of its default, and the default may
      // come from the environment: ETCD_CLIENT_CERT_AUTH=true would turn the flag off.
      if (option != null && option.typeInfo().isBoolean() && !variables(option).isEmpty()) {
        if (parts.length == 1) {
          explicit[i] += "=true";
        } else {
          checkBoolean(parts[0], parts[1]);
        }
      }
    }
    ParseResult result;
    try {
      result = super.parseArgs(explicit);
    } catch (ParameterException e) {
      throw namingVariables(e);
    }
    for (ParseResult each = result; each != null; each = each.subcommand()) {
      if (each.isUsageHelpRequested()) {
        // The values have been read, and the help text needs it for ${DEFAULT-VALUE}.
        setInterpolateVariables(true);
        break;
      }
      for (OptionSpec option : each.commandSpec().options()) {
        if (!each.hasMatchedOption(option)) {
          checkVariables(option);
        }
      }
    }
    return result;
  }

  private void checkVariables(OptionSpec option) {
    List<String> set = variablesSet(option, environment);
    if (set.isEmpty()) {
      return;
    }
    String value = String.valueOf(environment.apply(set.get(0)));
    if (!set.stream().allMatch(variable -> value.equals(environment.apply(variable)))) {
      throw new ParameterException(
          this, String.join(" and ", set) + " are the same setting but differ; unset one of them");
    }
    if (option.typeInfo().isBoolean()) {
      checkBoolean(set.get(0), value);
    }
    // picocli reads this as no value at all.
    if (value.equals(Option.NULL_VALUE)) {
      throw new ParameterException(
          this, set.get(0) + " cannot be " + value + "; give that as " + option.longestName());
    }
  }

  /** picocli would read an empty value and "null" as false, without asking the converter. */
  private void checkBoolean(String setting, String value) {
    try {
      var _ = truthValue(value);
    } catch (TypeConversionException e) {
      ParameterException error = new ParameterException(this, setting + ": " + e.getMessage(), e);
      throw namingVariables(error);
    }
  }

  /** Accepts the spellings that etcd accepts. */
  private static boolean truthValue(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "t", "1" -> true;
      case "false", "f", "0" -> false;
      default -> throw new TypeConversionException("'" + text + "' is neither true nor false");
    };
  }

  /** The same error, extended by the variables that are set for the flags that it names. */
  ParameterException namingVariables(ParameterException error) {
    String message = String.valueOf(error.getMessage());
    List<String> set = new ArrayList<>();
    for (OptionSpec option : error.getCommandLine().getCommandSpec().options()) {
      String flag = "(" + String.join("|", option.names()) + ")(?![a-z-])";
      if (Pattern.compile(flag).matcher(message).find()) {
        set.addAll(variablesSet(option, environment));
      }
    }
    return set.isEmpty()
        ? error
        : new ParameterException(
            error.getCommandLine(),
            message + " (set in the environment: " + String.join(", ", set) + ")",
            error);
  }
}
