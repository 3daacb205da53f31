// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A page in real Chromium cannot call the HTTP port.
 *
 * <p>A relay serves the page, passes all other requests to the port, and records the answers. So
 * each request is known to have reached the port, and not to have been stopped by the browser. The
 * first segment of its path names the attempt, and the relay removes it.
 */
@Tag("slow")
@Timeout(300)
class BrowserTest extends HttpFixture {
  private static final List<String> WAYS =
      List.of(
          "post", "get", "opaque-post", "opaque-get", "beacon", "form", "img", "script", "iframe");

  /**
   * As page.test, the page calls another site, and then its own name, which leads to the port as
   * after DNS rebinding. Last it gets the port's own origin, where the browser allows everything.
   */
  private static final String PAGE =
      """
      <!doctype html><link rel="icon" href="data:,"><body><script>
      const body = '{"cents": 1}';
      const add = (tag, properties) =>
          document.body.appendChild(Object.assign(document.createElement(tag), properties));
      function attack(site, base) {
        const command = way => `${base}/${site}-${way}/commands/Change`;
        const query = way => `${base}/${site}-${way}/queries/Balance`;
        const headers = {'Content-Type': 'application/json', 'Idempotency-Key': site};
        fetch(command('post'), {method: 'POST', headers, body});
        fetch(query('get'));
        fetch(command('opaque-post'), {method: 'POST', mode: 'no-cors', headers, body});
        fetch(query('opaque-get'), {mode: 'no-cors', referrerPolicy: 'no-referrer'});
        navigator.sendBeacon(command('beacon'), body);
        for (const tag of ['img', 'script', 'iframe']) add(tag, {src: query(tag)});
        add('iframe', {name: site});
        add('form', {method: 'POST', enctype: 'text/plain', action: command('form'), target: site})
            .submit();
      }
      const loopback = `http://127.0.0.1:${location.port}`;
      if (location.hostname === 'page.test') {
        attack('foreign', loopback);
        attack('rebound', '');
        add('iframe', {src: loopback + '/page'});
      } else {
        attack('own', '');
      }
      </script>
      """;

  private final Map<String, String> answers = new ConcurrentHashMap<>();

  @Test
  void thePortRefusesEveryRequestOfAPage() throws Exception {
    assumeInstalled("chromium", "curl");
    startAccount();
    int relay = startRelay(this::serve);
    List<String> attempts =
        Stream.of("foreign", "rebound", "own")
            .flatMap(site -> WAYS.stream().map(way -> site + "-" + way))
            .toList();

    Path log = directory.resolve("chromium.log");
    // Chromium does not start as root with its sandbox. It resolves no other name than the page's.
    Process browser =
        start(
            """
            [ "$(id -u)" != 0 ] || root=--no-sandbox
            HOME=$PWD TMPDIR=$PWD exec chromium $root --headless --disable-gpu --disable-quic --no-first-run \
              --disable-background-networking --disable-component-update --disable-sync \
              --no-proxy-server --user-data-dir=profile \
              --host-resolver-rules='MAP page.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' \
              http://page.test:%s/page
            """
                .formatted(relay),
            log);
    await("all attempts", () -> answers.keySet().containsAll(attempts) || !browser.isAlive());

    assertThat(answers.keySet()).as(Files.readString(log)).containsAll(attempts);
    assertThat(answers)
        .allSatisfy(
            (attempt, answer) ->
                assertThat(answer)
                    .as(attempt)
                    .startsWith("HTTP/1.1 403")
                    .doesNotContainIgnoringCase("Access-Control"));
    assertThat(balance()).isZero();
    String change = "/curl/commands/Change --json '{\"cents\": 1}' -H Idempotency-Key:curl";
    assertThat(run("curl 127.0.0.1:" + relay + change))
        .as("the relay itself causes no refusal")
        .isEqualTo("\"1\"\n");
  }

  private void serve(Socket browser, Socket member) throws IOException {
    String head = readHead(browser.getInputStream());
    String attempt = head.split("[ /]+", 3)[1];
    String answer = "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n\r\n" + PAGE;
    if (!attempt.equals("page")) {
      head = head.replaceFirst("/" + attempt, "").replace("Connection: keep-alive\r\n", "");
      head = head.replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n");
      member.getOutputStream().write(head.getBytes(ISO_8859_1));
      forward(browser, member);
      answer = new String(member.getInputStream().readAllBytes(), ISO_8859_1);
      answers.put(attempt, answer);
    }
    browser.getOutputStream().write(answer.getBytes(ISO_8859_1));
  }

  private static String readHead(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("the browser closed a spare connection");
      }
      head.append((char) next);
    }
    return head.toString();
  }
}
