// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.service.Codec;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Response;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A caller is preempted after Netty has checked that the client's thread runs, and before its task
 * is in that thread's queue. Meanwhile the client closes, so it never connects.
 */
@Tag("slow")
@Timeout(300)
class ClientRaceTest {
  private final Preemption preemption = new Preemption();
  private final RemoteClient<Long, Long, Long, Long> client =
      RemoteClient.builder("127.0.0.1:1")
          .build(new Protocol<>(Codec.LONG, Codec.LONG, Codec.LONG, Codec.LONG));
  private EventLoop loop;

  @BeforeEach
  void preemptInQueue() throws ReflectiveOperationException {
    loop = ((Hosts) field(RemoteClient.class, "hosts").get(client)).loop;
    Field tasks = field(SingleThreadEventExecutor.class, "taskQueue");
    Object queue = tasks.get(loop);
    InvocationHandler preempting =
        (proxy, method, arguments) -> {
          if (method.getName().equals("offer")) {
            preemption.point();
          }
          try {
            return method.invoke(queue, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Class<?>[] types = {Queue.class};
    tasks.set(loop, Proxy.newProxyInstance(getClass().getClassLoader(), types, preempting));
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  @AfterEach
  void release() {
    preemption.close();
    client.close();
  }

  private void assertRefusedWhenItRacesClose(Supplier<CompletableFuture<?>> call) throws Exception {
    AtomicReference<CompletableFuture<?>> future = new AtomicReference<>();
    preemption.runToPoint(() -> future.set(call.get()));

    client.close();
    assertThat(loop.awaitTermination(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    preemption.resume();

    assertThat(future.get())
        .failsWithin(DEADLINE)
        .withThrowableOfType(ExecutionException.class)
        .havingCause()
        .isInstanceOfSatisfying(
            RemoteRefusedException.class, e -> assertThat(e.reasonName()).isEqualTo("STOPPED"));
  }

  @Test
  void aCommandEnds() throws Exception {
    assertRefusedWhenItRacesClose(() -> client.execute(1L));
  }

  @Test
  void aWatchEnds() throws Exception {
    assertRefusedWhenItRacesClose(() -> client.watch(1L).next());
  }

  @Test
  void aSubscriptionEnds() throws Exception {
    assertRefusedWhenItRacesClose(
        () -> client.watch(1L).follow(Runnable::run, answer -> {}, outage -> {}));
  }

  @Test
  void thePauseOfAnOrderedSessionEnds() throws Exception {
    assertRefusedWhenItRacesClose(this::pauseForADay);
  }

  @Test
  void aPauseThatReachesTheClientsThreadAfterCloseIsNotScheduled() throws Exception {
    CompletableFuture<Boolean> isQueued = new CompletableFuture<>();
    loop.execute(
        () -> {
          isQueued.join();
          client.close();
        });

    CompletableFuture<?> pause = pauseForADay();
    isQueued.complete(true);

    assertThat(pause)
        .failsWithin(DEADLINE)
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(RemoteRefusedException.class);
  }

  @Test
  void aLookUpThatEndsAfterCloseDoesNotEnterGrpc() throws Exception {
    List<Runnable> lookUps = new ArrayList<>();
    List<Throwable> failures = new CopyOnWriteArrayList<>();
    NameResolver.Args arguments =
        NameResolver.Args.newBuilder()
            .setDefaultPort(1)
            .setProxyDetector(any -> null)
            .setSynchronizationContext(new SynchronizationContext((thread, e) -> failures.add(e)))
            .setServiceConfigParser(
                new NameResolver.ServiceConfigParser() {
                  @Override
                  public NameResolver.ConfigOrError parseServiceConfig(Map<String, ?> config) {
                    return null;
                  }
                })
            .setOffloadExecutor(lookUps::add)
            .build();
    new AddressLookup(Wire.address("127.0.0.1:1"), new AddressRotation(), loop, failures::add)
        .newNameResolver(URI.create(AddressLookup.TARGET), arguments)
        .start(
            new NameResolver.Listener2() {
              @Override
              public void onResult(NameResolver.ResolutionResult result) {
                failures.add(new AssertionError("gRPC has received a result"));
              }

              @Override
              public void onError(Status error) {
                failures.add(error.asException());
              }
            });

    client.close();
    assertThat(loop.awaitTermination(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    lookUps.get(0).run();

    assertThat(failures).isEmpty();
  }

  private CompletableFuture<?> pauseForADay() {
    return new RemoteChannel<>(client, loop, 0, Response.getDefaultInstance())
        .after(Duration.ofDays(1));
  }
}
