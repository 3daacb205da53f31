// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
class FailedThreadTest {
  @Test
  void aRunInWhichAClientDiedIsUnknown(@TempDir Path store) {
    StringWriter out = new StringWriter();
    PrintWriter failsInOneClient =
        new PrintWriter(new StringWriter()) {
          @Override
          public void println(String line) {
            if (Thread.currentThread().getName().equals("client 1")) {
              throw new IllegalStateException("planted");
            }
          }
        };
    String arguments =
        "test -w echo --node-count 1 --concurrency 2 --rate 100 --time-limit 2 --log-net-send --store "
            + store
            + " --bin src/test/resources/control-node.pl -- echo plain";
    int status =
        Main.commandLine()
            .setOut(new PrintWriter(out))
            .setErr(failsInOneClient)
            .execute(arguments.split(" ", -1));
    assertThat(status).as("%s", out).isEqualTo(2);
    assertThat(out.toString()).contains("thread 'client 1' failed", "planted");

    StringWriter again = new StringWriter();
    String run = store.resolve("echo").resolve("latest").toString();
    assertThat(Main.commandLine().setOut(new PrintWriter(again)).execute("check", run))
        .isEqualTo(2);
    assertThat(again.toString()).contains("thread 'client 1' failed");
  }
}
