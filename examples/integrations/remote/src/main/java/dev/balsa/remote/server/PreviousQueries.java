// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.service.release.KeptRelease;
import dev.balsa.raft.spi.Report;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.QueryHandler;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of {@link QueryHandler#withPreviousRelease}. Until the raise, it passes each query
 * that the previous release can decode to that release's handler. Values cross as bytes.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class PreviousQueries<M, Q, A> implements QueryHandler<M, Q, A> {
  private static final Logger LOG = LoggerFactory.getLogger(PreviousQueries.class);

  private record Release(
      Protocol<?, ?, Object, Object> protocol, QueryHandler<Object, Object, Object> handler) {}

  /** A query as the previous release has decoded it, and that release's machine. */
  private record Call(Release release, Object machine, Object query) {}

  private final Protocol<?, ?, Q, A> protocol;
  private final QueryHandler<M, Q, A> own;

  /** By the class of the previous release's machine. */
  private final Map<Class<?>, Optional<Release>> releases = new ConcurrentHashMap<>();

  private volatile boolean isKeepable;

  private PreviousQueries(Protocol<?, ?, Q, A> protocol, QueryHandler<M, Q, A> own) {
    this.protocol = protocol;
    this.own = own;
  }

  /** Wraps a handler, whose reports stay marked as such. */
  public static <M, Q, A> QueryHandler<M, Q, A> around(
      QueryHandler<M, Q, A> handler, Protocol<?, ?, Q, A> protocol) {
    if (handler instanceof ReportHandler<M, Q, A> marked) {
      QueryHandler<M, Q, A> others = around(marked.others(), protocol);
      PreviousQueries<M, Q, A> previous = (PreviousQueries<M, Q, A>) innermost(others);
      return new ReportHandler<>(
          others,
          marked.type(),
          (machine, query) -> {
            Call call = previous.callOf(machine, query);
            return call == null ? marked.report().apply(machine, query) : previous.report(call);
          });
    }
    return handler instanceof PreviousQueries ? handler : new PreviousQueries<>(protocol, handler);
  }

  /** Also wraps a report that is added after {@code withPreviousRelease}. */
  public static <M, Q, A> QueryHandler<M, Q, A> aroundAgain(QueryHandler<M, Q, A> handler) {
    return innermost(handler) instanceof PreviousQueries<M, Q, A> wrapped
        ? around(handler, wrapped.protocol)
        : handler;
  }

  private static <M, Q, A> QueryHandler<M, Q, A> innermost(QueryHandler<M, Q, A> handler) {
    return handler instanceof ReportHandler<M, Q, A> marked ? innermost(marked.others()) : handler;
  }

  @Override
  public @Nullable A answer(M machine, Q query) throws Exception {
    Call call = callOf(machine, query);
    return call == null
        ? own.answer(machine, query)
        : run(call, () -> call.release.handler.answer(call.machine, call.query));
  }

  /** Null if this release answers. */
  private @Nullable Call callOf(M machine, Q query) {
    requireKeepable(machine.getClass());
    TypedControl control = TypedControl.find(((StateMachine<?>) machine)).orElseThrow();
    int version = control.version();
    if (version == control.supportedVersion()
        || control.earlierReleases().isEmpty()
        || protocol.queries().requiredVersion(query) > version) {
      return null;
    }
    Object previous = control.earlierReleases().get(0);
    Release release = releases.computeIfAbsent(previous.getClass(), this::find).orElse(null);
    if (release == null) {
      return null;
    }
    byte[] bytes = protocol.queries().encodeForVersion(query, version);
    try {
      Object decoded = KeptRelease.call(previous, () -> release.protocol.queries().decode(bytes));
      return new Call(release, previous, decoded);
    } catch (IOException | RuntimeException isNew) {
      return null;
    }
  }

  /** The first release's tests must show this, because a deployed jar cannot be corrected. */
  private void requireKeepable(Class<?> machine) {
    if (!isKeepable && handlerOf(machine) == null) {
      throw new IllegalStateException(
          "the next release could not find the queries of %s; keep the result of withPreviousRelease in one static final field of that class"
              .formatted(machine.getName()));
    }
    isKeepable = true;
  }

  private @Nullable A run(Call call, Callable<@Nullable Object> answer) throws Exception {
    Codec<Object> old = call.release.protocol.answers();
    Optional<byte[]> bytes =
        KeptRelease.call(call.machine, () -> Optional.ofNullable(answer.call()).map(old::encode));
    return bytes.isEmpty() ? null : protocol.answers().decode(bytes.get());
  }

  private Report<A> report(Call call) {
    ReportHandler<Object, Object, Object> marked =
        ReportHandler.find(call.release.handler, call.query);
    return new Report<>() {
      @Override
      public A run() {
        return unchecked(call, () -> call.release.handler.answer(call.machine, call.query)).get();
      }

      @Override
      public Optional<Detached<A>> detach(Runnable onStateGone) {
        if (marked == null) {
          return Optional.empty(); // that release answers it as an ordinary query
        }
        Report<?> old =
            KeptRelease.call(call.machine, () -> marked.report().apply(call.machine, call.query));
        return KeptRelease.call(call.machine, () -> old.detach(onStateGone))
            .map(state -> new Detached<>(unchecked(call, state.answer()::get), state.release()));
      }
    };
  }

  @SuppressWarnings("NullAway") // a report may answer null, as its handler declares
  private Supplier<A> unchecked(Call call, Callable<@Nullable Object> answer) {
    return () -> {
      try {
        return run(call, answer);
      } catch (Exception e) {
        throw e instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
      }
    };
  }

  @SuppressWarnings("unchecked") // values cross as bytes
  private Optional<Release> find(Class<?> machine) {
    QueryHandler<Object, Object, Object> handler = handlerOf(machine);
    Protocol<?, ?, ?, ?> old =
        handler != null && innermost(handler) instanceof PreviousQueries<?, ?, ?> wrapped
            ? wrapped.protocol
            : protocolOf(machine);
    if (handler != null
        && old != null
        && agree(protocol.queries(), old.queries())
        && agree(protocol.answers(), old.answers())) {
      return Optional.of(new Release((Protocol<?, ?, Object, Object>) old, handler));
    }
    LOG.warn(
        "the previous release of {} has no constant QueryHandler and Protocol whose records fit this release's, so queries run the new code before the raise",
        machine.getName());
    return Optional.empty();
  }

  private static boolean agree(Codec<?> own, Codec<?> old) {
    try {
      return own.findMisreadRecord(old.describeRecords()).isEmpty();
    } catch (IOException e) {
      return false;
    }
  }

  /** The machine's constant that {@link #around} has made, or else its only one. */
  @SuppressWarnings("unchecked") // values cross as bytes
  private static @Nullable QueryHandler<Object, Object, Object> handlerOf(Class<?> machine) {
    List<Object> all = constants(QueryHandler.class, machine);
    List<Object> wrapped =
        all.stream()
            .filter(each -> innermost((QueryHandler<?, ?, ?>) each) instanceof PreviousQueries)
            .toList();
    List<Object> found = wrapped.isEmpty() ? all : wrapped;
    return found.size() == 1 ? (QueryHandler<Object, Object, Object>) found.get(0) : null;
  }

  /** For a release without {@code withPreviousRelease}: a constant in or beside its commands. */
  private static @Nullable Protocol<?, ?, ?, ?> protocolOf(Class<?> machine) {
    List<Object> found = constants(Protocol.class, machine);
    if (found.isEmpty()
        && machine.getGenericSuperclass() instanceof ParameterizedType base
        && base.getActualTypeArguments()[0] instanceof Class<?> commands) {
      found = constants(Protocol.class, commands.getNestHost());
    }
    return found.size() == 1 ? (Protocol<?, ?, ?, ?>) found.get(0) : null;
  }

  private static List<Object> constants(Class<?> type, Class<?> owner) {
    List<Object> values = new ArrayList<>();
    for (Class<?> each = owner; each != null; each = each.getSuperclass()) {
      for (Field field : each.getDeclaredFields()) {
        if (field.getType() == type
            && Modifier.isStatic(field.getModifiers())
            && field.trySetAccessible()) {
          try {
            Optional.ofNullable(field.get(null)).ifPresent(values::add);
          } catch (IllegalAccessException e) {
            throw new IllegalStateException(e); // it has been made accessible
          }
        }
      }
    }
    return values;
  }
}
