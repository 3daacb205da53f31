// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.testkit.FreePorts;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the manual's curl lines, Python client and nginx configuration, with only other ports. */
@Tag("slow")
@Timeout(300)
class HttpPagesTest extends HttpFixture {
  private static final String LANGUAGES = "docs/3-build/other-languages.md";

  private final AtomicInteger lostAnswers = new AtomicInteger();

  @ParameterizedTest
  @ValueSource(strings = {"README.md", LANGUAGES})
  void curlPrintsWhatThePageShows(String page) throws Exception {
    assumeInstalled("curl");
    startAccount();
    String lines = block(page, "curl localhost:7501/commands");

    assertThat(run(lines.replace(":7501", ":" + port)).lines()).isEqualTo(comments(lines));
  }

  @Test
  void aRejectionLooksAsInTheReference() throws Exception {
    assumeInstalled("curl");
    startAccount();

    assertThat(
            run(
                "curl localhost:%s/commands/Change --json '{\"cents\": -1}' -H Idempotency-Key:a"
                    .formatted(port)))
        .isEqualToIgnoringWhitespace(block(LANGUAGES, "Unprocessable Entity"));
  }

  @Test
  void pythonRepeatsACommandWhoseAnswerWasLostWithTheSameKey() throws Exception {
    assumeInstalled("python3", "openssl");
    startAccountWithTls();
    int closing = startRelay((client, member) -> {});

    runPythonExample(closing, startRelay(this::loseAnswer), port);

    assertThat(lostAnswers).hasValue(1);
  }

  @Test
  void pythonDoesNotRetryAWrongCertificate() throws Exception {
    assumeInstalled("python3", "openssl");
    startAccountWithTls();
    Files.writeString(directory.resolve("balsa.py"), block(LANGUAGES, "class Client"));
    Files.writeString(
        directory.resolve("wrong.py"),
        """
        import ssl, balsa
        balsa.time.sleep = lambda seconds: exit("it waits for a retry")
        tls = ssl.create_default_context(cafile="clients-ca.crt")
        try:
            balsa.Client(["localhost:%s"], tls).query("Balance", {})
        except balsa.Failed as failure:
            print(failure)
        """
            .formatted(port));

    assertThat(run("python3 wrong.py")).contains("CERTIFICATE_VERIFY_FAILED");
  }

  @Test
  void pythonRetriesAnErrorOfNginxWithTheSameKey() throws Exception {
    assumeInstalled("python3", "openssl", "nginx");
    startAccountWithTls();
    int front = startNginx(startRelay(this::loseAnswer), port, port);

    runPythonExample(front, front, front);

    assertThat(lostAnswers).hasValue(1);
  }

  @Test
  void nginxRepeatsNoCommandAndPassesRefusalsOn() throws Exception {
    assumeInstalled("curl", "openssl", "nginx");
    startAccountWithTls();
    int front = startNginx(startRelay((client, member) -> {}), startRelay(this::loseAnswer), port);
    String anonymous = "curl -i --cacert members-ca.crt https://localhost:" + front;
    String certificate = " --cert app.crt --key app.key";
    String change = anonymous + "/commands/Change --json '{\"cents\": 5}'" + certificate;
    String query = anonymous + "/queries/Balance" + certificate;

    // The first member never gets the command. The second applies it, and its answer is lost.
    assertThat(run(change + " -H Balsa-May-Repeat:true"))
        .startsWith("HTTP/1.1 502")
        .doesNotContainIgnoringCase("Balsa-Outcome");
    assertThat(run(change)).startsWith("HTTP/1.1 400").contains("Balsa-Outcome: refused");
    assertThat(run(query + " -H Balsa-Min-Index:9999 -H Balsa-Timeout-Ms:100"))
        .startsWith("HTTP/1.1 503")
        .contains("Balsa-Outcome: refused", "Retry-After");
    assertThat(run(query + " -H Sec-Fetch-Site:cross-site")).startsWith("HTTP/1.1 403");
    assertThat(run(anonymous + "/queries/Balance")).startsWith("HTTP/1.1 400");
    assertThat(run(query)).startsWith("HTTP/1.1 200").endsWith("\"5\"\n");
  }

  private void runPythonExample(int first, int second, int third) throws Exception {
    Files.writeString(directory.resolve("balsa.py"), block(LANGUAGES, "class Client"));
    String example = block(LANGUAGES, "from balsa import");
    Files.writeString(
        directory.resolve("example.py"),
        example
            // The default from Python 3.13 on.
            .replace("\naccount =", "\ntls.verify_flags |= ssl.VERIFY_X509_STRICT\naccount =")
            .replace(":7501\"", ":" + first + "\"")
            .replace(":7502\"", ":" + second + "\"")
            .replace(":7503\"", ":" + third + "\""));
    assertThat(run("python3 example.py").lines()).isEqualTo(comments(example));
    assertThat(balance()).isEqualTo(500);
  }

  /** Passes bytes on until a command has been applied, and then closes in place of its answer. */
  private void loseAnswer(Socket client, Socket member) throws Exception {
    long before = balance();
    forward(client, member);
    byte[] bytes = new byte[4096];
    for (int count; (count = member.getInputStream().read(bytes)) > 0; ) {
      if (balance() != before) {
        lostAnswers.incrementAndGet();
        return;
      }
      client.getOutputStream().write(bytes, 0, count);
    }
  }

  private void startAccountWithTls() throws Exception {
    Path script = Page.ROOT.resolve("examples/archetype/src/main/shared/deploy");
    Files.copy(script.resolve("trial-certificates.sh"), directory.resolve("issue"));
    run(
        """
        bash issue tls members.example.com
        bash issue --issue gateway tls
        cp tls/* .; cp member.crt proxy.crt; cp member.key proxy.key
        """);
    startAccount(
        "--remote.cert-file=" + directory.resolve("member.crt"),
        "--remote.key-file=" + directory.resolve("member.key"),
        "--remote.ca-file=" + directory.resolve("clients-ca.crt"));
  }

  /** Returns its port. It tries the members in this order. */
  private int startNginx(int... members) throws Exception {
    int front = FreePorts.port();
    String site = block("docs/3-build/remote.md", "proxy_pass");
    site = site.replace("listen 7500", "listen 127.0.0.1:" + front);
    for (int i = 0; i < members.length; i++) {
      site = site.replace("host" + (i + 1) + ":7501", "127.0.0.1:" + members[i]);
    }
    assertThat(site).as("only loopback").doesNotContainPattern("listen \\d+ |host\\d");
    Files.writeString(
        directory.resolve("nginx.conf"),
        """
        daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
        http {
          access_log off; client_body_temp_path temp; proxy_temp_path temp;
          fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
          %s
        }
        """
            .formatted(site));
    Path log = directory.resolve("nginx.log");
    Process nginx = start("exec nginx -e stderr -p \"$PWD\" -c nginx.conf", log);
    await("nginx listens", () -> Files.exists(directory.resolve("nginx.pid")) || !nginx.isAlive());
    assertThat(nginx.isAlive()).as(Files.readString(log)).isTrue();
    return front;
  }

  private static String block(String page, String text) throws IOException {
    return Page.read(page).blocks().stream()
        .map(block -> String.join("\n", block.lines()))
        .filter(block -> block.contains(text))
        .findFirst()
        .orElseThrow(() -> new AssertionError(page + " has no block with " + text));
  }

  /** The comments at the ends of lines, which show what those print. */
  private static List<String> comments(String code) {
    List<String> found =
        code.lines().filter(it -> it.contains(" # ")).map(it -> it.split(" # ", 2)[1]).toList();
    assertThat(found).hasSizeGreaterThan(1);
    return found;
  }
}
