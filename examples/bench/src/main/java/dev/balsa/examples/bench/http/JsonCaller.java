// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.DataCall;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.stub.ClientCalls;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Sends the account a command with a new key, or a query, and waits. Any failure throws. */
@NullMarked
interface JsonCaller {
  String CHANGE = "{\"cents\":1}";
  int JSON_COMMAND_FIELD = 30;
  int JSON_QUERY_FIELD = 31;
  int KEY_FIELD = 10;

  void call(boolean isQuery) throws IOException;

  /** Its deadline is the default of the HTTP port. */
  static JsonCaller grpc(Channel channel) {
    return isQuery -> {
      UnknownFieldSet.Builder request = UnknownFieldSet.newBuilder();
      if (isQuery) {
        request.mergeLengthDelimitedField(JSON_QUERY_FIELD, ByteString.copyFromUtf8("{}"));
      } else {
        request.mergeLengthDelimitedField(JSON_COMMAND_FIELD, ByteString.copyFromUtf8(CHANGE));
        request.mergeLengthDelimitedField(KEY_FIELD, ByteString.copyFromUtf8(newKey()));
      }
      CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(30, SECONDS);
      ClientCalls.blockingUnaryCall(
          channel, DataCall.METHOD, options, request.build().toByteArray());
    };
  }

  /** Keeps its connection, and sends the headers that curl sends. */
  static JsonCaller http(Socket socket) throws IOException {
    String common = " HTTP/1.1\r\nHost: localhost\r\nUser-Agent: bench\r\nAccept: */*\r\n";
    String query = "GET /queries/Balance" + common + "\r\n";
    String command =
        ("POST /commands/Change" + common + "Content-Type: application/json\r\n")
            + ("Content-Length: " + CHANGE.length() + "\r\nIdempotency-Key: ");
    BufferedReader in =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
    return isQuery -> {
      String request = isQuery ? query : command + newKey() + "\r\n\r\n" + CHANGE;
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      String status = in.readLine();
      String header = status;
      while (header != null && !header.isEmpty()) {
        header = in.readLine();
      }
      String body = in.readLine(); // the port ends each body with its only newline
      if (body == null || !status.startsWith("HTTP/1.1 200")) {
        throw new BenchException("a call has failed: " + status + ": " + body);
      }
    };
  }

  private static String newKey() {
    return UUID.randomUUID().toString();
  }
}
