// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.Writer;
import java.util.List;

/** One run of the tool in this JVM. */
record Invocation(int status, String out, String err) {
  static Invocation of(String arguments) {
    return of(new StringReader(""), arguments);
  }

  static Invocation of(Reader input, String arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int status = run(input, out, err, arguments.split(" ", -1));
    return new Invocation(status, out.toString(), err.toString());
  }

  /** Returns the exit status. */
  static int run(Reader input, Writer out, Writer err, String... arguments) {
    return AdminTool.run(terminal(input, out, err), arguments);
  }

  static Terminal terminal(Reader input, Writer out, Writer err) {
    Streams none =
        new Streams(InputStream.nullInputStream(), OutputStream.nullOutputStream(), false, false);
    return new Terminal(
        new BufferedReader(input), new PrintWriter(out), new PrintWriter(err), none);
  }

  Invocation exits(int expected) {
    assertThat(status).as("%s%s", out, err).isEqualTo(expected);
    return this;
  }

  /** Of a run with {@code --json}. */
  List<String> column(String name) {
    return JsonParser.parseString(out).getAsJsonArray().asList().stream()
        .map(row -> text(row.getAsJsonObject().get(name)))
        .toList();
  }

  private static String text(JsonElement cell) {
    return cell.isJsonPrimitive() ? cell.getAsString() : cell.toString();
  }
}
