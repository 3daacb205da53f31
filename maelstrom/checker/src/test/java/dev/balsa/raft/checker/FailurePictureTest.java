// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.checker.model.KeyValue;
import dev.balsa.raft.checker.support.FailurePicture;
import dev.balsa.raft.checker.support.Recorder;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

/** Writes target/failure.html, to be looked at. */
class FailurePictureTest {
  @Test
  void everyOperationHasItsBarAndTheOneThatHasNoPlaceIsMarked() throws Exception {
    Failure<?, ?, ?> failure = failure();
    Document drawing = drawing(FailurePicture.html(failure));
    int bars = 0;
    int blocked = 0;
    int points = 0;
    NodeList groups = drawing.getElementsByTagName("g");
    for (int i = 0; i < groups.getLength(); i++) {
      Element group = (Element) groups.item(i);
      String style = group.getAttribute("class");
      bars += style.startsWith("bar") ? 1 : 0;
      points += style.equals("point") ? 1 : 0;
      if (style.equals("bar blocked")) {
        blocked++;
        assertThat(group.getAttribute("data-op")).isEqualTo("" + failure.blocked().id());
      }
    }
    assertThat(points).isEqualTo(Math.min(60, failure.prefix().size())).isGreaterThan(10);
    assertThat(bars).isEqualTo(points + failure.dismissed().size());
    assertThat(blocked).isEqualTo(1);
  }

  @Test
  void whatItShowsLiesBetweenCallAndEnd() throws Exception {
    Document drawing = drawing(FailurePicture.html(failure()));
    NodeList groups = drawing.getElementsByTagName("g");
    double[] from = new double[1000];
    double[] to = new double[1000];
    double last = 0;
    for (int i = 0; i < groups.getLength(); i++) {
      Element group = (Element) groups.item(i);
      int id = Integer.parseInt(group.getAttribute("data-op"));
      if (group.getAttribute("class").equals("point")) {
        Element circle = (Element) group.getElementsByTagName("circle").item(0);
        double x = Double.parseDouble(circle.getAttribute("cx"));
        assertThat(x).isGreaterThan(from[id]).isGreaterThan(last);
        if (!group.getAttribute("data-tip").contains("-> ?")) {
          assertThat(x).as("#%d", id).isLessThan(to[id]);
        }
        last = x;
      } else {
        Element bar = (Element) group.getElementsByTagName("rect").item(0);
        from[id] = Double.parseDouble(bar.getAttribute("x"));
        to[id] = from[id] + Double.parseDouble(bar.getAttribute("width"));
      }
    }
  }

  @Test
  void whatUsersWriteDoesNotBecomeMarkup() {
    Recorder<KeyValue.Input<String, String>, KeyValue.Output<String>> recorder = new Recorder<>();
    recorder.call(1, 0, new KeyValue.Get<>("<b>\"&{next}")).ok(0, new KeyValue.Value<>("<i>"));
    var report = Linearizability.check(new KeyValue<>(), recorder.history());
    assertThat(FailurePicture.html(report.failure()))
        .doesNotContain("<b>")
        .doesNotContain("<i>")
        .contains("get &lt;b&gt;&quot;&amp;&#123;next}");
  }

  private static Failure<?, ?, ?> failure() throws IOException {
    for (int seed = 0; ; seed++) {
      var history =
          new Service<>(new KeyValue<>(), Inputs.keyValue(2, 10), new Random(seed), 5)
              .odds(2, 6, 1)
              .run(150);
      var report = Linearizability.check(new KeyValue<>(), history);
      if (report.verdict() == Verdict.VIOLATION && report.failure().prefix().size() > 25) {
        Files.writeString(Path.of("target", "failure.html"), FailurePicture.html(report.failure()));
        return report.failure();
      }
    }
  }

  private static Document drawing(String html) throws Exception {
    String svg = html.substring(html.indexOf("<svg"), html.indexOf("</svg>") + 6);
    DocumentBuilder builder = DocumentBuilderFactory.newInstance().newDocumentBuilder();
    return builder.parse(new InputSource(new StringReader(svg)));
  }
}
