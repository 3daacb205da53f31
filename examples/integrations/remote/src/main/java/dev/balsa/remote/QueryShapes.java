// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import com.google.protobuf.ByteString;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shapes;
import dev.balsa.remote.common.Failures;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.RequestOrBuilder;
import dev.balsa.remote.proto.Response;
import java.io.DataInputStream;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The records in a client's or a server's queries and answers. Components are encoded by position,
 * so two that a release has swapped would decode without an error, and give a wrong answer.
 */
@NullMarked
record QueryShapes(Shape queries, Shape answers) {
  /** Nothing can be compared. */
  static final QueryShapes UNKNOWN = new QueryShapes(Shape.OPAQUE, Shape.OPAQUE);

  /** Takes the two results of {@code Codec.describeRecords}. */
  static QueryShapes of(ByteString queries, ByteString answers) {
    return new QueryShapes(read(queries), read(answers));
  }

  private static Shape read(ByteString description) {
    try {
      return description.isEmpty() || description.size() > Shapes.MAX_BYTES
          ? Shape.OPAQUE
          : Shapes.read(new DataInputStream(description.newInput())).commands();
    } catch (IOException e) {
      return Shape.OPAQUE; // a later release may describe kinds of types that this one lacks
    }
  }

  /** Drops each shape that the other side shares, so that its values are not parsed twice. */
  QueryShapes without(QueryShapes other) {
    return new QueryShapes(
        queries.equals(other.queries) ? Shape.OPAQUE : queries,
        answers.equals(other.answers) ? Shape.OPAQUE : answers);
  }

  /** The refusal of this client's query or watch if that server misreads it; otherwise null. */
  @Nullable Failure checkQuery(QueryShapes server, RequestOrBuilder request) {
    ByteString query = request.hasWatch() ? request.getWatch().getQuery() : request.getQuery();
    Misreading.Difference difference = Misreading.find(query, queries, server.queries);
    return difference == null
        ? null
        : Failures.refused(
            "QUERY_FAILED",
            "the server misreads the query, so use the service's records: the client's %s on the server%s"
                .formatted(difference.records(), difference.advice()));
  }

  /** That server's response, or a refusal if either side misreads what the other has sent. */
  Response check(QueryShapes server, RequestOrBuilder request, Response response) {
    // A query's own failure may be the answer to a misread query. Others do not depend on it.
    if (response.hasFailure() && !response.getFailure().getReason().equals("QUERY_FAILED")) {
      return response;
    }
    Failure refusal = checkQuery(server, request);
    if (refusal == null && response.hasValue()) {
      refusal = checkAnswer(server, response.getValue());
    }
    return refusal == null ? response : Response.newBuilder().setFailure(refusal).build();
  }

  private @Nullable Failure checkAnswer(QueryShapes server, ByteString answer) {
    Misreading.Difference difference = Misreading.find(answer, server.answers, answers);
    return difference == null
        ? null
        : Failures.refused(
            "RESULT_UNREADABLE",
            "the answer would be misread, so use the service's records: the server's %s on the client%s"
                .formatted(difference.records(), difference.advice()));
  }
}
