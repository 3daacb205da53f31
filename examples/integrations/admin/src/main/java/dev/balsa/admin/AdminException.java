// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.handler.ssl.NotSslRecordException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.NullMarked;

/** A command has failed, with a message for the operator. */
@NullMarked
final class AdminException extends RuntimeException {
  private static final long serialVersionUID = 1;
  private static final Pattern HANG_UP =
      Pattern.compile("ClosedChannelException|Network closed|Connection reset|Broken pipe");

  final boolean isUnknown;
  final boolean isRetryable;

  /** The host's code for it, or else its reason, such as {@code LEARNER_BEHIND}. May be empty. */
  final String reason;

  AdminException(String message) {
    this(message, false, false);
  }

  AdminException(String message, boolean isUnknown, boolean isRetryable) {
    this(message, isUnknown, isRetryable, "");
  }

  AdminException(String message, boolean isUnknown, boolean isRetryable, String reason) {
    super(message);
    this.reason = reason;
    this.isUnknown = isUnknown;
    this.isRetryable = isRetryable;
  }

  static AdminException of(Exception failure) {
    Status status = Status.fromThrowable(failure);
    Metadata trailers =
        Objects.requireNonNullElse(Status.trailersFromThrowable(failure), new Metadata());
    String outcome = trailers.get(key("balsa-outcome"));
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      return new AdminException(
          "the host runs an older release without this command, or is no Balsa service (%s); upgrade it, or check the address"
              .formatted(status.getDescription()));
    }
    if (outcome == null) {
      for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
        if (cause instanceof SSLHandshakeException || cause instanceof NotSslRecordException) {
          return new AdminException(
              "the TLS handshake failed (%s); check the TLS options"
                  .formatted(
                      cause instanceof NotSslRecordException
                          ? "the server does not use TLS"
                          : cause.getMessage()),
              true,
              true);
        }
      }
      if (isHangUp(status)) {
        return new AdminException(
            "UNAVAILABLE: the host closed the connection, as it does at its limit of remote.max-connections or while it stops; its log says which. Close idle clients or raise that limit, or else check the address and the TLS options",
            true,
            true);
      }
      Throwable cause = status.getCause();
      Object why =
          cause == null
              ? status.getDescription()
              : Objects.requireNonNullElse(cause.getMessage(), cause);
      return new AdminException(
          status.getCode() + ": " + why + "; check the address and the TLS options", true, true);
    }
    return new AdminException(
        String.valueOf(status.getDescription()),
        !outcome.equals("refused"),
        "true".equals(trailers.get(key("balsa-retryable"))),
        reasonOf(trailers));
  }

  /** A full port closes a connection before the TLS handshake, so it cannot say why. */
  private static boolean isHangUp(Status status) {
    String text = status.getDescription() + " " + status.getCause();
    return status.getCode() == Status.Code.UNAVAILABLE && HANG_UP.matcher(text).find();
  }

  /** All values of one trailer of a failed call. */
  static List<String> trailers(Exception failure, String name) {
    List<String> values = new ArrayList<>();
    Metadata trailers = Status.trailersFromThrowable(failure);
    Iterable<String> found = trailers == null ? null : trailers.getAll(key(name));
    if (found != null) {
      found.forEach(values::add);
    }
    return values;
  }

  private static String reasonOf(Metadata trailers) {
    byte[] code = trailers.get(Metadata.Key.of("balsa-code-bin", Metadata.BINARY_BYTE_MARSHALLER));
    return code == null
        ? Objects.requireNonNullElse(trailers.get(key("balsa-reason")), "")
        : new String(code, StandardCharsets.UTF_8);
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
