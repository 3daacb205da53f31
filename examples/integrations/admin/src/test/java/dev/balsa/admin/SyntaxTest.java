// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.remote.Authorizer;
import dev.balsa.remote.TestCluster;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Arguments are separated by {@code |}, and {@code @} is a host's remote port. */
@Timeout(120)
@Tag("slow")
class SyntaxTest {
  private static final TestCluster CLUSTER = new TestCluster();

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    CLUSTER.start(directory, 3, true, server -> server.authorizer(Authorizer.ALLOW_ALL));
    run(0, "", "-e|@|create|7|--hosts|1, 2, 3");
  }

  @AfterAll
  static void stop() {
    CLUSTER.close();
  }

  private static String run(int status, String input, String command) {
    StringWriter text = new StringWriter();
    String[] arguments = command.replace("@", CLUSTER.host(1).address).split("\\|", -1);
    assertThat(Invocation.run(new StringReader(input), text, text, arguments))
        .as("%s: %s", command, text)
        .isEqualTo(status);
    return text.toString();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-e|@|resize|7|--hosts| 1, 2 ,|-n",
        "-e|@|resize|7|--hosts|1,|2|-n",
        "-e|@|resize|7|--hosts|1|2|-n",
        "-e|@|resize|7|--hosts=[1,2]|-n",
        "-e|@|resize|7|--hosts|1;2|-n|--timeout|10s",
        "-e|@|resize|--hosts|1,2,|7|-n|-t|1m 30s",
        "-e|@|RESIZE| 7 |--Hosts|1|--hosts|2|--DRY-RUN|--timeout=30",
        "--endpoints|@,|@|resize|7|--hosts|1,2|-n",
        "--endpoint| http://@/, @ |resize|7|--hosts|1,2|-n"
      })
  void everyFormGivesTheSamePlan(String command) {
    assertThat(run(0, "", command)).containsPattern("1 +keep\\s+2 +keep\\s+3 +delete");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '#',
      quoteCharacter = '"',
      value = {
        "-e|@|delete|7,000|-y#'7,000' is not one number",
        "-e|@|create|--hosts|1,|2,|3|8#'2,' is not one number",
        "-e|@|create|8|--hosts|1-3#'1-3' is not a whole number",
        "-e|@|create|8|--hosts| , #is empty",
        "-e|@|hosts|-t|1,5s#'1,5s' is not a duration",
        "-e|@|hosts|-t|0#--timeout must be more than 0",
        "-e|@|membrs#members",
        "-e|https://@|hosts#asks for TLS"
      })
  void anAmbiguousValueIsAUsageError(String command, String message) {
    assertThat(run(2, "", command)).contains(message);
  }

  @Test
  void confirmsByAShortFlagOrAnyYes() {
    run(0, "", "-e|@|cancel-move|7|-y");
    run(0, "YES\r\n", "-e|@|cancel-move|7");
    run(0, "y\n", "-e|@|cancel-move|7");
    run(1, "yes?\n", "-e|@|cancel-move|7");
  }

  @Test
  void namesTheCatalogAndGivesHelp() {
    assertThat(run(0, "", "-e|@|groups|-g|Catalog|-j")).contains("1000000000000000000");
    assertThat(run(0, "", "help|create")).contains("--hosts");
  }
}
