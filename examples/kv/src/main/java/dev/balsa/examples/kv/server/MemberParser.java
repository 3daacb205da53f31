// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import dev.balsa.examples.kv.settings.GoNumber;
import dev.balsa.examples.kv.settings.Settings;
import dev.balsa.examples.kv.settings.WalDirectory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Parses a member's command line after {@link Settings} has merged all sources into it. */
@NullMarked
final class MemberParser extends LiteralParser {
  private final Function<String, @Nullable String> variables;
  private @Nullable Settings settings;

  MemberParser(ServerCommand command, Function<String, @Nullable String> variables) {
    super(command, variable -> null);
    this.variables = variables;
    setAllowOptionsAsOptionParameters(true);
    registerConverter(long.class, GoNumber::parse);
    registerConverter(Long.class, GoNumber::parse);
  }

  @Override
  public ParseResult parseArgs(String... arguments) {
    try {
      settings = Settings.read(getCommandSpec(), List.of(arguments), variables);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(this, String.valueOf(e.getMessage()), e);
    }
    return super.parseArgs(settings.arguments().toArray(String[]::new));
  }

  @Override
  ParameterException namingVariables(ParameterException error) {
    return settings == null
        ? error
        : new ParameterException(
            this, settings.withOrigins(String.valueOf(error.getMessage())), error);
  }

  Optional<WalDirectory> walDirectory() {
    return settings == null ? Optional.empty() : settings.walDirectory();
  }

  List<String> warnings(Map<String, String> environment) {
    return settings == null ? List.of() : settings.warnings(environment);
  }
}
