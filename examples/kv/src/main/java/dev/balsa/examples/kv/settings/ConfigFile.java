// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.CollectionNode;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.reader.UnicodeReader;
import org.yaml.snakeyaml.resolver.Resolver;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Reads etcd's YAML configuration file, whose keys are the names of flags. The file is only
 * composed into nodes, so no tag in it can construct an object.
 */
@NullMarked
final class ConfigFile {
  private static final int MAX_BYTES = 1 << 20;

  /** Each run of tabs costs another pass over the file. */
  private static final int MAX_TAB_RUNS = 500;

  /** The nested mappings, and the prefix that makes their keys the names of flags. */
  private static final Map<String, String> SECTIONS =
      Map.of(
          "client-transport-security", "",
          "peer-transport-security", "peer-",
          "socket-options", "socket-",
          "discovery-config", "discovery-");

  /** The nested keys whose flags are named otherwise. */
  private static final Map<String, String> RENAMED =
      Map.of(
          "crl-file", "client-crl-file",
          "allowed-cn", "client-cert-allowed-cn",
          "allowed-hostname", "client-cert-allowed-hostname",
          "peer-allowed-cn", "peer-cert-allowed-cn",
          "peer-allowed-hostname", "peer-cert-allowed-hostname");

  /** The keys that etcd 3.6 reads in a transport security section. */
  private static final Set<String> TLS_KEYS =
      Set.of(
          "cert-file",
          "key-file",
          "client-cert-file",
          "client-key-file",
          "client-cert-auth",
          "trusted-ca-file",
          "auto-tls",
          "allowed-cn",
          "allowed-hostname",
          "skip-client-san-verification");

  /** Top-level keys that mean the same in either transport security section. */
  private static final Set<String> SHARED_TLS_KEYS =
      Set.of("cipher-suites", "tls-min-version", "tls-max-version", "self-signed-cert-validity");

  /** Found in a key that may restrict access. */
  private static final Pattern SECURITY =
      Pattern.compile("allow|auth|ca-file|cert|cipher|cors|crl|secur|ssl|tls|transport|whitelist");

  /** The keys that select a member's data and cluster. */
  private static final Pattern IDENTITY = Pattern.compile("data-dir|initial-cluster.*");

  private final String file;
  private final Map<String, Flag> flags;
  private final Consumer<String> warn;

  // By rising precedence. A line that etcd does not read must never override one that it obeys.
  private final List<Setting> misplaced = new ArrayList<>();
  private final List<Setting> topLevel = new ArrayList<>();
  private final List<Setting> inTlsSection = new ArrayList<>();

  ConfigFile(String file, Map<String, Flag> flags, Consumer<String> warn) {
    this.file = file;
    this.flags = flags;
    this.warn = warn;
  }

  /**
   * The keys that have a value, by rising precedence; throws IllegalArgumentException if it is
   * unusable.
   */
  List<Setting> read() {
    List<Node> documents = documents();
    documents.stream().skip(1).forEach(this::ignoreDocument);
    if (documents.isEmpty()) {
      warn.accept("--config-file " + file + " is empty; all settings have their defaults");
    } else {
      entries(documents.get(0)).forEach(this::readTopLevel);
    }
    return Stream.of(misplaced, topLevel, inTlsSection).flatMap(List::stream).toList();
  }

  /** etcd reads only the first document. A stray separator must not drop a vital setting. */
  private void ignoreDocument(Node document) {
    NodeTuple vital = vitalEntry(document);
    if (vital != null) {
      throw wrong(
          document,
          "a second YAML document begins and sets " + key(vital) + "; remove the --- before it");
    }
    warn.accept("ignoring the YAML document at " + place(document) + ": only the first is read");
  }

  /** The first setting in a mapping that affects security or which data is used; null if none. */
  private @Nullable NodeTuple vitalEntry(Node node) {
    if (node instanceof MappingNode) {
      for (NodeTuple entry : entries(node)) {
        String key = key(entry);
        boolean isSetting =
            flag(key) != null || SECTIONS.containsKey(key) || TLS_KEYS.contains(key);
        if (isSetting && (SECURITY.matcher(key).find() || IDENTITY.matcher(key).matches())) {
          return entry;
        }
      }
    }
    return null;
  }

  private List<Node> documents() {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw unreadable("it is larger than 1 MiB");
      }
      StringWriter text = new StringWriter();
      new UnicodeReader(new ByteArrayInputStream(bytes)).transferTo(text);
      return composeWithTabs(text.toString());
    } catch (CharacterCodingException e) {
      throw unreadable("it is not UTF-8");
    } catch (NoSuchFileException e) {
      throw unreadable("there is no such file");
    } catch (IOException | InvalidPathException e) {
      throw unreadable(e.toString());
    } catch (MarkedYAMLException e) {
      int line = e.getProblemMark().getLine() + 1;
      throw unreadable("line " + line + " is not valid YAML: " + e.getProblem());
    } catch (YAMLException e) {
      throw unreadable("it is not YAML: " + e.getMessage());
    }
  }

  /**
   * YAML allows tabs between tokens, but SnakeYAML does not. Replaces only the tabs at which it
   * stops, so those inside values stay.
   */
  private static List<Node> composeWithTabs(String text) {
    for (int run = 0; ; run++) {
      try {
        return compose(text);
      } catch (MarkedYAMLException e) {
        int at = text.offsetByCodePoints(0, e.getProblemMark().getIndex());
        String before = text.substring(0, at);
        String rest = text.substring(at);
        boolean startsLine = before.substring(before.lastIndexOf('\n') + 1).isBlank();
        boolean isInBrackets =
            before.strip().matches("(?s).*[\\[{,]") || rest.matches("(?s)\\s*[]}].*");
        // The depth of a line that is indented with tabs is ambiguous.
        if (run == MAX_TAB_RUNS || !rest.startsWith("\t") || (startsLine && !isInBrackets)) {
          throw e;
        }
        text = before + rest.replaceFirst("[\t ]+", " ");
      }
    }
  }

  private static List<Node> compose(String text) {
    LoaderOptions options = new LoaderOptions();
    options.setMergeOnCompose(true);
    List<Node> documents = new ArrayList<>();
    Composer composer =
        new Composer(new ParserImpl(new StreamReader(text), options), new Resolver(), options);
    while (composer.checkNode()) {
      documents.add(composer.getNode());
    }
    documents.removeIf(ConfigFile::isEmpty);
    return documents;
  }

  private List<NodeTuple> entries(Node node) {
    if (!(node instanceof MappingNode mapping)) {
      throw wrong(node, "expected lines of the form 'key: value', with a space after the colon");
    }
    return mapping.getValue().stream().filter(entry -> !isEmpty(entry.getValueNode())).toList();
  }

  private void readTopLevel(NodeTuple entry) {
    String key = key(entry);
    String prefix = SECTIONS.get(key);
    Flag flag = flag(key);
    if (prefix != null) {
      entries(entry.getValueNode()).forEach(nested -> readNested(key, prefix, nested));
    } else if (flag != null) {
      Setting setting = setting(flag, entry);
      // Earlier versions obeyed it after a section's false. An upgrade must not drop
      // authentication.
      boolean requiresCertificates =
          flag.name().endsWith("client-cert-auth")
              && setting.value().strip().matches("(?i)true|t|1");
      (requiresCertificates ? inTlsSection : topLevel).add(setting);
    } else if (mayHideSettings(entry)) {
      throw wrong(
          entry.getKeyNode(),
          "unknown key '"
              + key
              + "' has settings below it; put them at the top level,"
              + " or in client-transport-security or peer-transport-security");
    } else {
      warn.accept("ignoring the unknown key " + origin(entry));
    }
  }

  /** Ignoring a misspelled section could switch TLS off. A template is read where it is used. */
  private boolean mayHideSettings(NodeTuple entry) {
    if (!(entry.getValueNode() instanceof MappingNode mapping)) {
      return false;
    }
    if (mapping.getAnchor() != null) {
      return key(entry).contains("transport") || key(entry).contains("-secur");
    }
    return SECURITY.matcher(key(entry)).find()
        || entries(mapping).stream()
            .anyMatch(
                nested ->
                    nested.getValueNode() instanceof MappingNode
                        || flag(key(nested)) != null
                        || SECURITY.matcher(key(nested)).find());
  }

  private void readNested(String section, String prefix, NodeTuple entry) {
    String key = Flag.bare(key(entry));
    // Many guides repeat the prefix, as in peer-client-cert-auth.
    String name = key.startsWith(prefix) || SHARED_TLS_KEYS.contains(key) ? key : prefix + key;
    Flag flag = flag(RENAMED.getOrDefault(name, name));
    if (flag != null && !prefix.isEmpty() && SHARED_TLS_KEYS.contains(key)) {
      // It also applies to clients, so it must not weaken what their own section says.
      misplaced.add(0, setting(flag, entry));
    } else if (flag != null) {
      (TLS_KEYS.contains(key) ? inTlsSection : misplaced).add(setting(flag, entry));
    } else if (name.equals("skip-client-san-verification")) {
      warn.accept("ignoring " + origin(entry) + ": only the hosts of peers are verified");
    } else if (!SECURITY.matcher(key).find()
        && (flag(key) != null || section.equals("socket-options"))) {
      warn.accept("ignoring " + origin(entry) + ": it does not belong in " + section);
    } else {
      // It is probably a misspelled or misplaced security setting, so never advise removing it.
      String known =
          section.endsWith("-security")
              ? ". The keys are " + TLS_KEYS.stream().sorted().collect(Collectors.joining(", "))
              : "";
      throw wrong(
          entry.getKeyNode(),
          "unknown key '%s' in %s; correct its spelling or indentation%s"
              .formatted(key, section, known));
    }
  }

  private @Nullable Flag flag(String name) {
    Flag flag = flags.get(Flag.bare(name));
    return flag == null || flag.isHelp() || flag.name().equals("config-file") ? null : flag;
  }

  private String key(NodeTuple entry) {
    return scalar(entry.getKeyNode()).strip().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private String origin(NodeTuple entry) {
    return key(entry) + " in " + place(entry.getKeyNode());
  }

  private Setting setting(Flag flag, NodeTuple entry) {
    return new Setting(flag, text(flag, entry.getValueNode()), origin(entry));
  }

  /** The value as the command line would have it. */
  private String text(Flag flag, Node node) {
    EtcdFlags.Row row = flag.row();
    // An ignored flag may have any value, except vital settings that were indented by mistake.
    if (row != null
        && row.harmless() == null
        && !flag.isBoolean()
        && node instanceof CollectionNode<?>
        && vitalEntry(node) == null) {
      return node.getNodeId().name();
    }
    if (node instanceof SequenceNode list) {
      if (flag.option() != null && !flag.isList() && !flag.name().equals("initial-cluster")) {
        throw wrong(node, flag.name() + " takes one value, not a list");
      }
      List<String> items = list.getValue().stream().map(this::scalar).toList();
      // Dropping or splitting such a name would admit certificates that etcd refuses.
      if (flag.name().contains("-allowed-") && items.stream().allMatch(String::isBlank)) {
        throw wrong(node, "the allowed name is empty; fill it in");
      }
      if (flag.name().endsWith("-allowed-cn")
          && items.stream().anyMatch(item -> item.contains(","))) {
        throw wrong(
            node,
            "an allowed name cannot contain a comma; give one name per item, or use allowed-hostname");
      }
      return String.join(",", items);
    }
    String text = scalar(node);
    if (text.equals("0") && flag.name().matches("self-signed-cert-validity|bcrypt-cost")) {
      // In a file, etcd takes this for the default.
      return "";
    }
    if (flag.name().matches("grpc-keepalive-(interval|timeout|min-time)")
        && text.matches("-[0-9]+")) {
      return "0";
    }
    if (flag.isBoolean() && text.matches("(?i)y|yes|on|n|no|off")) {
      return Boolean.toString(text.matches("(?i)y|yes|on"));
    }
    if (flag.name().equals("proxy") && text.equalsIgnoreCase("false")) {
      // A tool that rewrites YAML takes an unquoted off for a boolean.
      return "off";
    }
    OptionSpec option = flag.option();
    boolean isDuration = option != null && option.paramLabel().equals("DURATION");
    boolean isNumber = option != null && option.type() == long.class;
    // Helm writes large numbers as 8.589934592e+09.
    if ((isDuration || isNumber) && text.matches("[0-9]+(\\.[0-9]+)?([eE]\\+?[0-9]{1,2})?")) {
      // In this file, etcd's durations are numbers of nanoseconds.
      return new BigDecimal(text).stripTrailingZeros().toPlainString() + (isDuration ? "ns" : "");
    }
    return text;
  }

  private String scalar(Node node) {
    if (node instanceof ScalarNode scalar) {
      return scalar.getValue();
    }
    throw wrong(node, "expected a plain value; check the indentation, or put the value in quotes");
  }

  private static boolean isEmpty(Node node) {
    return node.getTag().equals(Tag.NULL)
        || (node instanceof ScalarNode scalar && scalar.getValue().isBlank())
        || (node instanceof CollectionNode<?> collection && collection.getValue().isEmpty());
  }

  private String place(Node node) {
    return file + ", line " + (node.getStartMark().getLine() + 1);
  }

  private IllegalArgumentException wrong(Node node, String problem) {
    return new IllegalArgumentException("--config-file " + place(node) + ": " + problem);
  }

  private IllegalArgumentException unreadable(String problem) {
    return new IllegalArgumentException("cannot read --config-file " + file + ": " + problem);
  }
}
