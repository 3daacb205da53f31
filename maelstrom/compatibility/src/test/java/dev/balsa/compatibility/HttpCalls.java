// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;

/** Calls to the examples that answer 503 for a refusal, and 504 for an unknown outcome. */
final class HttpCalls {
  private HttpCalls() {}

  /** The status and the body; null if the request must be repeated. */
  static String attempt(HttpClient http, HttpRequest request) {
    try {
      HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
      int status = response.statusCode();
      return status == 503 || status == 504 ? null : status + " " + response.body().strip();
    } catch (IOException e) {
      return null; // such as a pooled connection to the previous process
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
