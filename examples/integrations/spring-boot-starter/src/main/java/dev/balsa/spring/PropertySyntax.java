// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.raft.util.Quantities;
import dev.balsa.server.settings.SettingException;
import dev.balsa.server.settings.Syntax;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.unit.DataSize;

/**
 * Reads the {@code balsa.*} values that Boot cannot convert, such as {@code 64 MiB} or a map of
 * members. Values that Boot can convert keep their meaning, and the application's own properties
 * are not affected.
 */
@NullMarked
final class PropertySyntax implements ConfigurationPropertiesBindHandlerAdvisor {
  private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("balsa");
  private static final ConfigurationPropertyName MEMBERS = ROOT.append("members");

  @Override
  public BindHandler apply(BindHandler parent) {
    return new Handler(parent);
  }

  private static @Nullable Object parse(String name, Class<?> type, String text) {
    if (type == Duration.class) {
      return Quantities.parseDuration(text);
    }
    if (type == DataSize.class) {
      return DataSize.ofBytes(
          Quantities.parseBytes(name.endsWith("second") ? text.replaceFirst("/s\\b", "") : text));
    }
    if (type == Boolean.class) {
      return Syntax.isOn(text);
    }
    // Boot narrows it, and refuses an overflow.
    return type == Long.class || type == Integer.class ? Quantities.parseLong(text) : null;
  }

  /** Why a value that Boot has converted may not be what was meant; null if it is clear. */
  private static @Nullable String ambiguity(
      ConfigurationPropertyName name, BindContext context, Object result) {
    if (result instanceof Duration duration
        && !duration.isZero()
        && text(name, context).matches("[+-]?\\d+")) {
      return "%1$d has no unit; write %1$dms or %1$ds".formatted(duration.toMillis());
    }
    // YAML reads 100.000 as a fraction, which Boot cuts to 100.
    return result instanceof Number && text(name, context).contains(".")
        ? "'" + text(name, context) + "' is not a whole number; write digits only, such as 10000"
        : null;
  }

  private static String text(ConfigurationPropertyName name, BindContext context) {
    return context.getBinder().bind(name, Bindable.of(String.class)).orElse("");
  }

  private static final class Handler extends AbstractBindHandler {
    Handler(BindHandler parent) {
      super(parent);
    }

    /** Boot's list binder skips {@code members.1} without a failure, so this raises one. */
    @Override
    public <T> @Nullable Bindable<T> onStart(
        ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
      if (name.equals(MEMBERS)) {
        List<ConfigurationPropertyName> names = memberNames(context);
        if (!names.isEmpty()
            && !names.get(0).equals(MEMBERS)
            && !names.get(0).isLastElementIndexed()) {
          throw new IllegalArgumentException("balsa.members is a map");
        }
      }
      return super.onStart(name, target, context);
    }

    /** {@code balsa.members} and the names below it, in the order of their sources. */
    private static List<ConfigurationPropertyName> memberNames(BindContext context) {
      List<ConfigurationPropertyName> names = new ArrayList<>();
      for (ConfigurationPropertySource source : context.getSources()) {
        if (source instanceof IterableConfigurationPropertySource known) {
          known.stream()
              .filter(name -> MEMBERS.equals(name) || MEMBERS.isAncestorOf(name))
              .forEach(names::add);
        }
      }
      return names;
    }

    @Override
    public @Nullable Object onSuccess(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
      if (name.equals(MEMBERS)) {
        // Entries that another source overrides are not unknown properties.
        for (ConfigurationPropertySource source : context.getSources()) {
          if (source.getConfigurationProperty(MEMBERS) == null
              && source instanceof IterableConfigurationPropertySource known) {
            known.stream()
                .filter(MEMBERS::isAncestorOf)
                .forEach(each -> super.onSuccess(each, target, context, result));
          }
        }
      }
      String problem = ROOT.isAncestorOf(name) ? ambiguity(name, context, result) : null;
      if (problem != null) {
        throw new SettingException(name.toString(), problem);
      }
      return super.onSuccess(name, target, context, result);
    }

    @Override
    public @Nullable Object onFailure(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
        throws Exception {
      Object value = null;
      if (name.equals(MEMBERS)) {
        value = members(context);
      } else if (ROOT.isAncestorOf(name) && !(error instanceof SettingException)) {
        Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(target.getType().toClass());
        String text = text(name, context);
        value = SettingException.naming(name.toString(), () -> parse(name.toString(), type, text));
      }
      // As a success, or Boot would report the property as unknown.
      return value == null
          ? super.onFailure(name, target, context, error)
          : name.equals(MEMBERS)
              ? onSuccess(name, target, context, value)
              : super.onSuccess(name, target, context, value);
    }

    /** Boot sees a map with the keys 1, 2, 3 as a list that lacks its first item. */
    private @Nullable List<String> members(BindContext context) {
      List<ConfigurationPropertyName> names =
          memberNames(context).stream().filter(MEMBERS::isAncestorOf).toList();
      Map<String, String> members = new TreeMap<>();
      for (ConfigurationPropertyName name : names) {
        String id = name.getLastElement(Form.ORIGINAL);
        String address = text(name, context).strip();
        SettingException.require(
            id.matches("\\d+") && !address.isEmpty() && !address.contains("="),
            "balsa.members",
            "cannot read %s='%s'; write either a map with entries like 1: host:port, or a list with items like 1=host:port"
                .formatted(name, address));
        String member = id + "=" + address;
        String other = members.put(id, member);
        SettingException.require(
            other == null || other.equals(member),
            "balsa.members",
            "has both " + other + " and " + member + "; give each member its own id");
      }
      return names.isEmpty() ? null : List.copyOf(members.values());
    }
  }
}
