// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.web.embedded.tomcat.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.stereotype.Component;

/** Keeps Tomcat's working files in the data directory, so that the host needs nothing of /tmp. */
@NullMarked
@Component
class WebDirectory implements WebServerFactoryCustomizer<TomcatServletWebServerFactory> {
  private final Path base;
  private final Path documents;

  WebDirectory(@Value("${server.tomcat.basedir:${balsa.data-dir}/tomcat}") String base)
      throws IOException {
    this.base = Path.of(base).toAbsolutePath();
    // Tomcat serves what is in this one, so it stays empty.
    this.documents = Files.createDirectories(this.base.resolve("documents"));
  }

  @Override
  public void customize(TomcatServletWebServerFactory factory) {
    factory.setBaseDirectory(base.toFile());
    factory.setDocumentRoot(documents.toFile());
  }
}
