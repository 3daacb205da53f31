// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.server.settings.Setting.MANAGEMENT_BIND;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.remote.RemoteServer;
import dev.balsa.server.settings.Settings;
import dev.balsa.server.settings.SettingsReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * What the builders of both kinds of server collect, and the order of a start.
 *
 * <p><b>Threads.</b> One at a time.
 *
 * @param <S> the type of the started server
 */
@NullMarked
final class ServerSetup<S> {
  /** Starts the groups and the ports of one kind of server. */
  interface Service<S> {
    S start(RunningMember member) throws IOException;
  }

  final List<Consumer<RemoteServer.Builder>> remoteChanges = new ArrayList<>();
  Consumer<NettyTransport.Builder> transportChanges = _ -> {};
  Consumer<RaftHostBuilder> hostChanges = _ -> {};
  Consumer<S> onStart = _ -> {};
  private final Map<String, Object> defaults = new LinkedHashMap<>();
  private final Service<S> service;

  ServerSetup(Service<S> service) {
    this.service = service;
  }

  void addDefaults(Map<String, ?> settings) {
    SettingsReader.entries(settings)
        .forEach(entry -> defaults.put(entry.getKey(), entry.getValue()));
  }

  Settings read(String[] arguments) {
    return SettingsReader.read(defaults, System.getenv(), SettingsReader.arguments(arguments));
  }

  Settings read(Map<?, ?> settings) {
    return SettingsReader.read(defaults, Map.of(), SettingsReader.entries(settings));
  }

  S open(Settings settings) throws IOException {
    return start(newMember(settings), () -> {});
  }

  RunningMember newMember(Settings settings) {
    if (settings.has(MANAGEMENT_BIND)) {
      RequiredModules.checkHttpServer();
    }
    return new RunningMember(settings, transportChanges, hostChanges, remoteChanges);
  }

  /** Runs {@code beforeOnStart} once the ports are open. Closes the member if anything throws. */
  S start(RunningMember member, Runnable beforeOnStart) throws IOException {
    try {
      S server = service.start(member);
      beforeOnStart.run();
      onStart.accept(server);
      member.markApplicationStarted();
      return server;
    } catch (Throwable e) {
      member.close();
      throw e;
    }
  }
}
