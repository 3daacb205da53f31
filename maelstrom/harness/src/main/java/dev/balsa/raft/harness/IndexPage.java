// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness;

import com.fasterxml.jackson.databind.JsonNode;
import dev.balsa.raft.harness.json.Json;
import dev.balsa.raft.harness.workload.Verdict;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The web page of a directory in a store: a table of its runs, newest first, and its files. */
@NullMarked
final class IndexPage {
  /** A run is in {@code <workload>/<time>}. */
  private static final int RUN_DEPTH = 2;

  private static final Pattern RUN_NAME =
      Pattern.compile("(\\d{4})(\\d\\d)(\\d\\d)T(\\d\\d)(\\d\\d)(\\d\\d).*");
  private static final List<String> REPORTS =
      List.of("failure.html", "timeline.html", "latency.svg", "results.json");
  private static final String HEAD =
      """
      <!doctype html><html lang="en"><title>Maelstrom results</title>
      <meta name="viewport" content="width=device-width">
      <style>
      body { font: 15px/1.5 system-ui, sans-serif; margin: 2em; color: #222; background: #fff }
      a { color: #2d5f8a }
      table { border-collapse: collapse }
      th, td { padding: .5em 1.5em .5em 0; text-align: left; vertical-align: top }
      tr { border-bottom: 1px solid #ddd }
      td:not(.faults) { white-space: nowrap }
      .VALID { color: #2b6e2b }
      .INVALID { color: #b3301c }
      .UNKNOWN, .warning { color: #8a5a00 }
      </style>
      <h1>Maelstrom results</h1>
      """;

  private final Path root;

  /** {@code root} is the store's real path. */
  IndexPage(Path root) {
    this.root = root;
  }

  String render(Path directory) throws IOException {
    StringBuilder page = new StringBuilder(HEAD);
    List<Path> runs = runsIn(directory.toRealPath());
    if (!directory.equals(root)) {
      page.append(
          "<p><a href=\"/\">All runs</a> / " + escape(root.relativize(directory).toString()));
    } else if (runs.isEmpty()) {
      page.append("<p>No runs yet. Start one with <code>maelstrom test</code>.");
    }
    if (!runs.isEmpty()) {
      page.append(
          "<table><tr><th>Started<th>Verdict<th>Workload<th>Operations<th>Faults<th>Reports\n");
      runs.forEach(run -> page.append(row(run)));
      page.append("</table>");
    }
    page.append("<h2>Files</h2><ul>");
    try (Stream<Path> files = Files.list(directory)) {
      files.sorted().forEach(file -> page.append("<li>").append(link(file, nameOf(file))));
    }
    return page.append("</ul>").toString();
  }

  /** Follows no links: "latest" would repeat a run, and another could lead out of the store. */
  private List<Path> runsIn(Path directory) throws IOException {
    int depth = RUN_DEPTH - depthOf(directory);
    if (depth < 0) {
      return List.of();
    }
    try (Stream<Path> found = Files.find(directory, depth, (path, file) -> file.isDirectory())) {
      return found
          .filter(path -> depthOf(path) == RUN_DEPTH && RUN_NAME.matcher(nameOf(path)).matches())
          .sorted(Comparator.comparing(IndexPage::nameOf).reversed())
          .toList();
    }
  }

  private int depthOf(Path path) {
    return path.getNameCount() - root.getNameCount();
  }

  private String row(Path run) {
    JsonNode results = read(run.resolve("results.json"));
    JsonNode stats = results.path("stats");
    String operations =
        stats.isObject()
            ? stats.path("ok-count").asLong() + " of " + stats.path("count").asLong() + " ok"
            : "";
    List<String> reports =
        REPORTS.stream()
            .filter(name -> Files.exists(run.resolve(name)))
            .map(name -> link(run.resolve(name), name.substring(0, name.indexOf('.'))))
            .toList();
    return "<tr><td>%s<td>%s<td>%s<td>%s<td class=faults>%s<td>%s\n"
        .formatted(
            link(run, RUN_NAME.matcher(nameOf(run)).replaceFirst("$1-$2-$3 $4:$5:$6")),
            verdict(results),
            escape(root.relativize(run).getName(0).toString()),
            operations,
            faults(results),
            String.join(", ", reports));
  }

  /** Empty for a run that is in progress or was interrupted, perhaps while it wrote the file. */
  private static JsonNode read(Path file) {
    try {
      return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
          ? Json.MAPPER.readTree(file.toFile())
          : Json.object();
    } catch (IOException e) {
      return Json.object();
    }
  }

  private static String verdict(JsonNode results) {
    for (Verdict verdict : Verdict.values()) {
      if (verdict.word().equals(results.path("valid?"))) {
        return "<b class=%s>%s</b>".formatted(verdict, verdict);
      }
    }
    return "no result";
  }

  private static String faults(JsonNode results) {
    if (!results.has("nemesis")) {
      return "";
    }
    StringBuilder cell = new StringBuilder();
    for (Map.Entry<String, JsonNode> fault : results.path("nemesis").properties()) {
      if (fault.getValue().isNumber()) {
        long withoutEffect = results.path("faults-without-effect").path(fault.getKey()).asLong();
        cell.append(cell.isEmpty() ? "" : ", ");
        cell.append(escape(fault.getKey())).append("=").append(fault.getValue().asLong());
        cell.append(withoutEffect == 0 ? "" : " (and " + withoutEffect + " without effect)");
      }
    }
    cell.append(cell.isEmpty() ? "none" : "");
    for (JsonNode warning : results.path("warnings")) {
      cell.append("<div class=warning>").append(escape(warning.asText())).append("</div>");
    }
    return cell.toString();
  }

  private String link(Path file, String text) {
    StringBuilder target = new StringBuilder();
    for (Path part : root.relativize(file)) {
      target.append('/').append(URLEncoder.encode(part.toString(), StandardCharsets.UTF_8));
    }
    return "<a href=\"%s\">%s</a>".formatted(target.toString().replace("+", "%20"), escape(text));
  }

  private static String nameOf(Path file) {
    return file.getFileName().toString();
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }
}
