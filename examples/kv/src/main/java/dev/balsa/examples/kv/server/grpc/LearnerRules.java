// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.grpc;

import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.MaintenanceGrpc;
import dev.balsa.examples.kv.proto.RangeRequest;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Which calls a learner serves, and how it refuses the others so that the client tries another
 * endpoint. Both depend on the version of etcd's Go client.
 */
@NullMarked
final class LearnerRules {
  /** The Go client's version, such as {@code 3.6}. */
  static final Metadata.Key<String> CLIENT_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  private static final Pattern VERSION = Pattern.compile("3\\.(\\d{1,4})(\\..*)?");

  /** A client that states no valid version is treated as one of 3.5. */
  private static final int DEFAULT_MINOR_VERSION = 5;

  private static final Set<String> ALWAYS_SERVED =
      Set.of(
          // The Go client does not retry a refused stream of keys.
          KVGrpc.getRangeStreamMethod().getFullMethodName(),
          MaintenanceGrpc.getStatusMethod().getFullMethodName(),
          MaintenanceGrpc.getSnapshotMethod().getFullMethodName(),
          HealthGrpc.getCheckMethod().getFullMethodName(),
          HealthGrpc.getWatchMethod().getFullMethodName());

  private LearnerRules() {}

  static boolean serves(
      MethodDescriptor<?, ?> method, Object request, @Nullable String clientVersion) {
    if (ALWAYS_SERVED.contains(method.getFullMethodName())) {
      return true;
    }
    if (request instanceof RangeRequest range) {
      return range.getSerializable();
    }
    // Before 3.5 the client retries no refused write, so the learner forwards it as a follower
    // does.
    return KVGrpc.SERVICE_NAME.equals(method.getServiceName()) && minorOf(clientVersion) < 5;
  }

  /**
   * The client retries a write only if the code is that of its own version's server, which changed
   * in 3.6. Every version reopens a watch after UNAVAILABLE, and ends it after FAILED_PRECONDITION.
   */
  static Status refusal(MethodDescriptor<?, ?> method, @Nullable String clientVersion) {
    Status unavailable = KvError.NOT_FOR_LEARNERS.status();
    return method.getType() == MethodDescriptor.MethodType.UNARY && minorOf(clientVersion) >= 6
        ? Status.FAILED_PRECONDITION.withDescription(unavailable.getDescription())
        : unavailable;
  }

  private static int minorOf(@Nullable String clientVersion) {
    Matcher version = VERSION.matcher(clientVersion == null ? "" : clientVersion);
    return version.matches() ? Integer.parseInt(version.group(1)) : DEFAULT_MINOR_VERSION;
  }
}
