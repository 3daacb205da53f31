// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.shape.Shaped;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.QueryHandler;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.RecordComponent;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The argument {@code train} of a service's main: calls a throwaway cluster in this process, so
 * that the JVM can record what to archive. It uses none of the application's settings and
 * callbacks, which could reach real data.
 */
@NullMarked
record Training<C, R, Q, A, M extends TypedMachine<C, R>>(
    Protocol<C, R, Q, A> protocol, M machine, QueryHandler<M, Q, A> queries) {
  private static final List<Object> VALUES =
      List.of("a", 1L, 1, 1.0, true, new byte[1], Optional.empty(), List.of(), Set.of(), Map.of());

  /**
   * The folder has the files that {@code run-service} writes. Prints a member's remote address once
   * the cluster serves, so that {@code balsa-admin} can train too.
   */
  void run(Path folder, int seconds) throws IOException {
    List<M> machines = List.of(newMachine(), newMachine(), newMachine());
    List<String> founders = new ArrayList<>();
    for (int id = 1; id <= machines.size(); id++) {
      try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        founders.add(id + "=127.0.0.1:" + free.getLocalPort());
      }
    }
    List<BalsaServer<C, R, M>> members = new ArrayList<>();
    for (M each : machines) {
      Map<String, Object> settings =
          Map.ofEntries(
              Map.entry("config", folder.resolve("training.properties")),
              Map.entry("id", members.size() + 1),
              Map.entry("members", String.join(",", founders)),
              Map.entry("data-dir", Files.createTempDirectory(folder, "member")));
      members.add(
          BalsaServer.of(protocol, each, queries)
              .host(host -> host.foundWithoutOrder(true))
              .start(settings));
    }
    String address = members.get(0).remoteAddress();
    var builder = RemoteClient.builder(address).timeout(Duration.ofMinutes(2));
    builder.tls(
        folder.resolve("ops.crt"), folder.resolve("ops.key"), folder.resolve("peer-ca.crt"));
    try (var client = builder.build(protocol)) {
      List<Supplier<CompletableFuture<?>>> calls = new ArrayList<>();
      calls.add(() -> client.openOrderedSession().thenCompose(session -> session.close()));
      samples(protocol.commands()).forEach(command -> calls.add(() -> client.execute(command)));
      samples(protocol.queries()).forEach(query -> calls.add(() -> client.query(query)));
      calls.get(0).get().join();
      System.out.println(address);
      long end = System.nanoTime() + SECONDS.toNanos(seconds);
      do {
        // A made-up call may be rejected, or may even halt the group.
        calls.forEach(call -> call.get().orTimeout(5, SECONDS).exceptionally(e -> null).join());
      } while (System.nanoTime() - end < 0);
    }
    members.forEach(BalsaServer::close);
  }

  /** The application's own machine may have been given a real database, folder or client. */
  private M newMachine() throws IOException {
    String problem = "training needs a working constructor without parameters in ";
    return this.<M>create(machine.getClass(), List.of())
        .orElseThrow(() -> new IOException(problem + machine.getClass().getName()));
  }

  /** A value of each of the codec's types; none if it is not derived. */
  private <T> List<T> samples(Codec<T> codec) {
    return codec instanceof Shaped shaped
        ? this.<T>samples(shaped.typeOf(shaped.shape())).toList()
        : List.of();
  }

  /** Leaves out a record that needs an unknown type, or whose constructor refuses the values. */
  @SuppressWarnings("unchecked") // each value is an instance of the type
  private <T> Stream<T> samples(Class<?> type) {
    if (type.isRecord()) {
      Stream<Class<?>> components =
          Stream.of(type.getRecordComponents()).map(RecordComponent::getType);
      return this.<T>create(type, components.toList()).stream();
    }
    if (type.isInterface() && type.isSealed()) {
      return Stream.of(type.getPermittedSubclasses()).flatMap(this::samples);
    }
    var values = type.isEnum() ? Stream.of(type.getEnumConstants()) : VALUES.stream();
    return (Stream<T>) values.filter(MethodType.methodType(type).wrap().returnType()::isInstance);
  }

  @SuppressWarnings("unchecked") // the callers pass the class of T
  private <T> Optional<T> create(Class<?> type, List<Class<?>> parameters) {
    try {
      var constructor = type.getDeclaredConstructor(parameters.toArray(Class<?>[]::new));
      constructor.setAccessible(true);
      var arguments = parameters.stream().map(each -> samples(each).findFirst().orElseThrow());
      return Optional.of((T) constructor.newInstance(arguments.toArray()));
    } catch (ReflectiveOperationException | RuntimeException e) {
      return Optional.empty();
    }
  }
}
