// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.util.Quantities;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Stack;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/** How the values on the command line may be written. */
@NullMarked
final class Syntax {
  private Syntax() {}

  static CommandLine configure(CommandLine line) {
    return line.setSubcommandsCaseInsensitive(true)
        .setOptionsCaseInsensitive(true)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(long.class, converter(Syntax::number))
        .registerConverter(Long.class, converter(Syntax::number))
        .registerConverter(int.class, converter(Syntax::smallNumber))
        .registerConverter(Integer.class, converter(Syntax::smallNumber))
        .registerConverter(Duration.class, converter(Syntax::duration))
        .registerConverter(Path.class, converter(Syntax::path));
  }

  private static <T> ITypeConverter<T> converter(Function<String, T> parser) {
    return text -> {
      try {
        return parser.apply(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
    };
  }

  /** "1,234" may be meant as two ids, and must not name shard 1234. */
  static long number(String text) {
    if (text.strip().matches(".*[, ].*")) {
      throw new IllegalArgumentException(
          "'" + Table.escape(text) + "' is not one number; write one, without commas or spaces");
    }
    return Quantities.parseLong(text);
  }

  private static int smallNumber(String text) {
    long number = number(text);
    if (number != (int) number) {
      throw new IllegalArgumentException(
          number + " is too large; the limit is " + Integer.MAX_VALUE);
    }
    return (int) number;
  }

  /** A number without a unit counts seconds. */
  private static Duration duration(String text) {
    return Quantities.parseDuration(
        text.strip().matches("\\+?[\\d.]+") ? text.replace("+", "") + "s" : text);
  }

  /** A shell does not expand the tilde in {@code --key=~/key.pem}. */
  private static Path path(String text) {
    return text.startsWith("~/")
        ? Path.of(System.getProperty("user.home"), text.substring(2))
        : Path.of(text);
  }

  static boolean isCatalog(String text) {
    return text.strip().equalsIgnoreCase("catalog");
  }

  /** A group as the command line names it. */
  static String groupName(long id) {
    return id == Shards.CATALOG_GROUP ? "catalog" : String.valueOf(id);
  }

  /** A number of bytes, with or without a unit. */
  static final class Size implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) throws Exception {
      return converter(Quantities::parseBytes).convert(text);
    }
  }

  /** A group's id, or {@code catalog}. */
  static final class GroupId implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) throws Exception {
      return isCatalog(text)
          ? Long.valueOf(Shards.CATALOG_GROUP)
          : converter(Syntax::number).convert(text);
    }
  }

  /**
   * Rewrites a list of ids or addresses as {@code a,b,c}. It may have spaces, semicolons, the
   * brackets that the listings print, and a trailing comma, and may span several arguments.
   */
  @SuppressWarnings("JdkObsolete") // picocli's interface has a Stack
  static final class Items implements IParameterPreprocessor {
    private static final Pattern SEPARATORS = Pattern.compile("[\\h\\v,;\"']+");

    /** Not a command, and not an option. */
    private static final Pattern CONTINUATION = Pattern.compile("[\\d,;\\]]+|[^-].*:.*");

    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      if (arguments.isEmpty() || arguments.peek().startsWith("-")) {
        return false;
      }
      StringBuilder written = new StringBuilder(arguments.pop());
      // In "create --hosts 1,2, 7" the 7 is the shard.
      boolean isLast =
          command.positionalParameters().stream().noneMatch(each -> each.stringValues().isEmpty());
      while (isLast && !arguments.isEmpty() && CONTINUATION.matcher(arguments.peek()).matches()) {
        written.append(' ').append(arguments.pop());
      }
      String items =
          SEPARATORS
              .splitAsStream(written.toString().strip().replaceFirst("^\\[(.*)]$", "$1"))
              .filter(item -> !item.isEmpty())
              .collect(Collectors.joining(","));
      if (items.isEmpty()) {
        throw new ParameterException(
            command.commandLine(),
            "the list of " + option.paramLabel() + " is empty; name at least one");
      }
      arguments.push(items);
      return false;
    }
  }
}
