// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.ledger;

import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.shard.ShardException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;

/** A failed request. Only 500 and 504 leave open whether it was applied. */
@NullMarked
final class HttpError extends RuntimeException {
  private static final long serialVersionUID = 1;

  final int status;

  HttpError(int status, String message) {
    super(message);
    this.status = status;
  }

  static HttpError unknownShard(long id) {
    return new HttpError(404, "there is no shard " + id + "; create it with PUT /shards/" + id);
  }

  static HttpError deletedShard(long id) {
    return new HttpError(410, "shard " + id + " was deleted, and its id cannot be used again");
  }

  /** The error for what one of the library's futures failed with. */
  static HttpError of(Throwable failure) {
    String message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case RefusedException _ ->
          new HttpError(
              503,
              "this attempt was not applied; repeat the same request at any member: " + message);
      case OutcomeUnknownException _ ->
          new HttpError(504, "may have been applied; repeat the same request: " + message);
      case TimeoutException _ ->
          new HttpError(
              504,
              "not finished after "
                  + Calls.WAIT_SECONDS
                  + " s; repeat the same request, or see GET /shards/ID/placement");
      case ShardException refused ->
          switch (refused.reason()) {
            case UNKNOWN_SHARD -> new HttpError(404, message);
            case UNKNOWN_HOST -> new HttpError(404, message.replace("addHost", "PUT /members/ID"));
            case DELETED -> new HttpError(410, message);
            case INVALID, CANCELLED -> new HttpError(409, message);
            default -> new HttpError(503, message);
          };
      case RejectedException rejected ->
          switch (rejected.reason()) {
            case INVALID_COMMAND -> new HttpError(400, message);
            case COMMAND_MISMATCH ->
                new HttpError(
                    422,
                    "this Idempotency-Key belongs to another request, which has run; repeat that one unchanged, and use a new key only for a new request");
            case LIMIT_REACHED -> new HttpError(429, message);
            default -> new HttpError(500, message);
          };
      default -> new HttpError(500, failure.toString());
    };
  }
}
