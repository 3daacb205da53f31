// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IndexPageTest {
  @TempDir private Path store;

  private Path run(String name, String results) throws IOException {
    Path run = Files.createDirectories(store.resolve(name));
    Files.writeString(run.resolve("results.json"), results.replace('\'', '"'));
    return run;
  }

  private String page(String directory) throws IOException {
    Path root = store.toRealPath();
    return new IndexPage(root).render(root.resolve(directory));
  }

  @Test
  void listsEachRunOnceNewestFirst() throws IOException {
    assertThat(page("")).contains("No runs yet");
    run("echo/20260101T100000.000", "{'valid?':'unknown','nemesis':{},'warnings':['<script>']}");
    run("kafka/20260101T120000.000", "{'valid?':tr");
    Path invalid =
        run(
            "lin-kv/20260101T110000.000",
            "{'valid?':false,'nemesis':{'kill':2},'faults-without-effect':{'kill':1}}");
    Files.createSymbolicLink(store.resolve("lin-kv/latest"), invalid);

    assertThat(page(""))
        .containsSubsequence("12:00:00", "no result", "11:00:00", "10:00:00", ">UNKNOWN<", "none")
        .containsOnlyOnce(">INVALID</b><td>lin-kv")
        .contains("kill=2 (and 1 without effect)", "&lt;script>")
        .doesNotContain("<script>");
    assertThat(page("lin-kv/latest")).contains(">INVALID<").doesNotContain(">UNKNOWN<");
  }
}
