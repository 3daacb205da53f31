// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.Introduction;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members that one which wants to join knows of: it asks them for their cluster and for all the
 * others. Asked when it is needed, and again while they may still be starting.
 *
 * <p><b>Threads.</b> Any.
 */
public final class Seeds {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long RETRY_MILLIS = 200;

  private final List<String> addresses;
  private final Transport transport;
  private final NanoClock clock;
  private final Duration timeout;
  private final long beganNanos;
  private volatile BooleanSupplier isCancelled = () -> false;
  private Introduction answer;
  private boolean hasWaited;

  /** The timeout counts from now, for all calls together. After it each call asks once. */
  public Seeds(List<String> addresses, Transport transport, NanoClock clock, Duration timeout) {
    this.addresses = addresses;
    this.transport = transport;
    this.clock = clock;
    this.timeout = timeout;
    this.beganNanos = clock.nanoTime();
  }

  /** Ends the waiting early once this holds. */
  public void cancelWhen(BooleanSupplier condition) {
    isCancelled = condition;
  }

  /**
   * The first answer, for a directory that is still to be formatted.
   *
   * @throws IllegalArgumentException if any seed is an impossible address, also if another answers
   * @throws IOException naming all of them if nobody answers
   */
  public Introduction ask() throws IOException {
    for (String address : addresses) {
      String problem = transport.problemOf(address.strip());
      if (problem != null) {
        throw new IllegalArgumentException("join(...): " + problem);
      }
    }
    return await(any -> true);
  }

  private synchronized Introduction await(Predicate<Introduction> isEnough) throws IOException {
    while (answer == null || !isEnough.test(answer)) {
      List<Exception> failures = new ArrayList<>();
      if (askEach(isEnough, failures)) {
        break;
      }
      String why = failures.stream().map(Exception::getMessage).collect(Collectors.joining("; "));
      Duration waited = Duration.ofNanos(clock.nanoTime() - beganNanos);
      if (waited.compareTo(timeout) >= 0 || isCancelled.getAsBoolean()) {
        IOException problem =
            new IOException(
                "none of the members at "
                    + addresses
                    + " says which cluster to join; see that one of them is up and can be reached"
                    + " from here, or raise joinTimeout ("
                    + timeout.toMillis()
                    + " ms): "
                    + why);
        failures.forEach(problem::addSuppressed);
        throw problem;
      }
      if (!hasWaited) {
        hasWaited = true;
        LOG.warn("waiting up to {} ms for a seed to start: {}", timeout.toMillis(), why);
      }
      try {
        wait(RETRY_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for the seeds " + addresses);
      }
    }
    return answer;
  }

  private boolean askEach(Predicate<Introduction> isEnough, List<Exception> failures) {
    for (String address : addresses) {
      try {
        answer = transport.ask(address.strip());
        if (isEnough.test(answer)) {
          return true;
        }
        failures.add(new IOException(address + " runs no group yet"));
      } catch (IOException | IllegalArgumentException e) {
        failures.add(e);
      }
    }
    return false;
  }

  /** Who is to be heard and answered before this one knows a configuration. */
  public Members contacts() throws IOException {
    // Not validated: a directory that exists must start with the seeds that it has run with.
    return Members.of(await(told -> !told.addresses().isEmpty()).addresses());
  }
}
