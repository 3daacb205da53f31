// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import static dev.balsa.server.settings.Setting.ID;
import static dev.balsa.server.settings.Setting.JOIN;
import static dev.balsa.server.settings.Setting.MEMBERS;
import static dev.balsa.server.settings.Setting.NODE_REPAIR;
import static dev.balsa.server.settings.Setting.PODS_ADDRESS;
import static dev.balsa.server.settings.Setting.PODS_FOUNDERS;
import static dev.balsa.server.settings.Setting.PODS_NAME;
import static dev.balsa.server.settings.Setting.PODS_RETIRED_IDS;
import static dev.balsa.server.settings.SettingException.naming;
import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.Introduction;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.server.settings.Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This process as a pod of a StatefulSet: its id, the other pods' addresses, and whether it founds
 * the cluster or joins it.
 *
 * <p><b>Threads.</b> Immutable.
 */
@NullMarked
final class Pod {
  private static final Logger LOG = LoggerFactory.getLogger(Pod.class);
  private static final String ORDINAL = "{ordinal}";
  private static final Pattern NAME = Pattern.compile("([^.]+-(0|[1-9]\\d{0,2}))(\\..*)?");
  private static final int MAX_PODS = 1000;

  /** A pod does not know the size of its set, so it tries this many beyond those that it knows. */
  static final int LOOKAHEAD = 4;

  private final Settings settings;
  private final String template;
  private final int ordinal;
  private final int founderCount;

  /** Null unless {@code balsa.pods.address} is set. */
  static @Nullable Pod of(Settings settings) {
    String template = settings.text(PODS_ADDRESS);
    if (template == null) {
      return null;
    }
    require(
        !settings.has(ID) && settings.list(MEMBERS).isEmpty() && settings.list(JOIN).isEmpty(),
        "balsa.pods.address",
        "replaces balsa.id, balsa.members and balsa.join; remove them");
    require(
        settings.isOn(NODE_REPAIR),
        "balsa.pods.address",
        "needs repair, so that an emptied pod can return; remove balsa.node.repair=false");
    return new Pod(settings, template);
  }

  private Pod(Settings settings, String template) {
    this.settings = settings;
    this.template = template;
    founderCount = settings.count(PODS_FOUNDERS);
    require(
        template.contains(ORDINAL),
        "balsa.pods.address",
        "'" + template + "' lacks {ordinal}; write it like jobs-{ordinal}.jobs.default.svc:7100");
    require(
        founderCount >= 0 && founderCount < MAX_PODS,
        "balsa.pods.founders",
        "must be 0 to 999, but is " + founderCount);
    String name = naming("balsa.pods.name", () -> hostName(settings));
    Matcher parts = NAME.matcher(name);
    require(
        parts.matches(),
        "balsa.pods.name",
        "the host name '"
            + name
            + "' does not end in an ordinal from 0 to 999, as jobs-0 does; use a StatefulSet, or set this property");
    ordinal = Integer.parseInt(parts.group(2));
    // A pod of another set with a copy of this configuration would claim a member's id.
    Matcher own = NAME.matcher(address(ordinal).replaceFirst(":\\d+$", ""));
    require(
        !own.matches() || own.group(1).equalsIgnoreCase(parts.group(1)),
        "balsa.pods.address",
        "gives '%s' the address %s, which is another pod's; begin it with this StatefulSet's name"
            .formatted(name, address(ordinal)));
  }

  private static String hostName(Settings settings) throws IOException {
    String name =
        settings.text(PODS_NAME) == null ? System.getenv("HOSTNAME") : settings.text(PODS_NAME);
    return name == null ? InetAddress.getLocalHost().getHostName() : name;
  }

  long id() {
    return id(ordinal);
  }

  long id(int pod) {
    long id = pod + 1L;
    while (settings.list(PODS_RETIRED_IDS).contains(Long.toString(id))) {
      id += MAX_PODS;
    }
    return id;
  }

  static int ordinalOf(long id) {
    return Math.floorMod(id - 1, MAX_PODS);
  }

  String address() {
    return address(ordinal);
  }

  String address(int pod) {
    return template.replace(ORDINAL, Integer.toString(pod));
  }

  Members founders() {
    Map<Long, String> addresses = new TreeMap<>();
    IntStream.range(0, founderCount).forEach(pod -> addresses.put(pod + 1L, address(pod)));
    return addresses.isEmpty() ? Members.none() : Members.of(addresses);
  }

  /**
   * The addresses through which this pod joins; empty if it is a founder.
   *
   * <p>The first election needs all founders, so one founder with data prevents a second founding.
   * If only later pods have data, an empty founder would wait for them to dial it, and the founders
   * may have been removed. So it asks them first.
   *
   * @param isRestoring whether the founders start from a backup, which changes the cluster id
   */
  List<String> seeds(
      Transport transport, LogDirectory log, DataLayout layout, String token, boolean isRestoring)
      throws IOException {
    List<String> others =
        IntStream.range(0, Math.max(ordinal + 1, founderCount) + LOOKAHEAD)
            .filter(pod -> pod != ordinal)
            .mapToObj(this::address)
            .toList();
    Path note = layout.root().resolve("joined");
    if (id() > founderCount || Files.exists(note)) {
      return others;
    }
    if (log.withRepair().isFormatted()) {
      return List.of();
    }
    for (String address : others) {
      if (showsCluster(transport, address, token, isRestoring)) {
        LOG.info("this pod is empty, and {} belongs to an existing cluster; joining it", address);
        layout.create();
        // Before the log exists. Restarted before its admission, the pod would otherwise take the
        // formatted log for a founder's.
        Files.writeString(note, "This pod never founds a cluster.\n", StandardCharsets.UTF_8);
        DataFiles.sync(note);
        DataFiles.syncDirectory(layout.root());
        return Stream.concat(Stream.of(address), others.stream()).distinct().toList();
      }
    }
    return List.of();
  }

  /** Whether the answer is more than that of a pod that waits for the first election. */
  private boolean showsCluster(
      Transport transport, String address, String token, boolean isRestoring) {
    try {
      Introduction answer = transport.ask(address);
      return answer.addresses().keySet().stream().anyMatch(id -> id > founderCount)
          || (!isRestoring && answer.clusterId() != founders().clusterId(token));
    } catch (IOException e) {
      LOG.debug("no answer from {}", address, e);
      return false;
    }
  }
}
