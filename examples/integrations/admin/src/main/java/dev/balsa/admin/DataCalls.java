// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Sends requests as a client does. Unlike {@link Calls}, it needs no right to inspect the hosts.
 */
@NullMarked
final class DataCalls {
  private static final long PAUSE_MILLIS = 250;

  private final Endpoints endpoints;
  private final Duration timeout;
  private final Request listing;
  private final List<String> hosts;
  private int current;

  /** {@code listing} is the request for the types. */
  DataCalls(Endpoints endpoints, Duration timeout, Request listing) {
    this.endpoints = endpoints;
    this.timeout = timeout;
    this.listing = listing;
    this.hosts = new ArrayList<>(endpoints.seedsOrDevPort());
  }

  /** The types of the first host that lists them. {@link #send} begins with that host. */
  JsonObject types() {
    List<String> failures = new ArrayList<>();
    for (current = 0; current < hosts.size(); current++) {
      try {
        return JsonParser.parseString(list().getJson()).getAsJsonObject();
      } catch (AdminException e) {
        failures.add(e.getMessage());
      }
    }
    throw new AdminException(String.join("; ", failures));
  }

  /** Repeats a query, or a command with a key, until it has an outcome or the time is up. */
  Response send(Request request) throws InterruptedException {
    long startNanos = System.nanoTime();
    boolean mayBeApplied = false;
    for (int attempt = 0; ; attempt++) {
      AdminException failure;
      try {
        if (attempt > 0) {
          list(); // a command sent to a host that is down would have an unknown outcome
        }
        return call(request, timeout);
      } catch (StatusRuntimeException e) {
        failure = AdminException.of(e);
        List<String> reason = AdminException.trailers(e, "balsa-reason");
        if (reason.contains("DECLINED") || reason.contains("CONSTRAINT_VIOLATED")) {
          throw failure; // the key's stored result, so no earlier attempt was applied
        }
        if (reason.contains("UNKNOWN_SHARD") && request.getShard() == 0) {
          throw new AdminException("this service has shards; name one with --group");
        }
        AdminException.trailers(e, "balsa-host").forEach(this::addHost);
      } catch (AdminException e) {
        failure = e;
      } catch (IllegalArgumentException e) {
        failure = unusable(String.valueOf(e.getMessage())); // the options forbid this address
      }
      mayBeApplied |= failure.isUnknown && request.hasJsonCommand();
      boolean mayPass =
          failure.isRetryable || (failure.isUnknown && !failure.reason.equals("RESULT_UNREADABLE"));
      if (!mayPass || System.nanoTime() - startNanos > timeout.toNanos()) {
        throw new AdminException(String.valueOf(failure.getMessage()), mayBeApplied, false);
      }
      current = (current + 1) % hosts.size();
      Thread.sleep(PAUSE_MILLIS);
    }
  }

  private void addHost(String address) {
    if (!hosts.contains(address)) {
      hosts.add(current + 1, address);
    }
  }

  private Response list() {
    try {
      return call(listing, timeout.dividedBy(hosts.size()));
    } catch (StatusRuntimeException e) {
      throw unusable(String.valueOf(AdminException.of(e).getMessage()));
    }
  }

  private AdminException unusable(String why) {
    return new AdminException(hosts.get(current) + ": " + why, false, true);
  }

  private Response call(Request request, Duration limit) {
    return endpoints
        .data(hosts.get(current))
        .withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS)
        .call(request);
  }
}
