// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.balsa.raft.service.TypedDurableStateMachine;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.TypeExcludeFilter;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.ResourcePatternResolver;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.classreading.MetadataReaderFactory;

/**
 * Keeps the component scan out of the copy of an earlier release. The copy is a whole package, so
 * its components would collide with the current ones, or run beside them.
 *
 * <p>A package such as {@code com.example.v1} is a copy only if a class under {@code com.example}
 * calls {@code runUntil}, and uses a class of its own simple name in that package. So a versioned
 * web API is scanned as usual. The scan runs before any bean exists, which is why this reads class
 * files.
 */
@NullMarked
final class FrozenReleaseFilter extends TypeExcludeFilter {
  private static final Pattern VERSION_FOLDER = Pattern.compile("/v\\d+(?=/)");
  private static final String RUN_UNTIL_DESCRIPTOR =
      "(I" + TypedDurableStateMachine.class.descriptorString() + ")V";

  private final ResourcePatternResolver resources;
  private final Map<String, Boolean> isCopyByFolder = new ConcurrentHashMap<>();

  /** {@code @SpringBootApplication} asks every bean of the filter's type. */
  @NullMarked
  static final class Installer
      implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
      context
          .getBeanFactory()
          .registerSingleton(FrozenReleaseFilter.class.getName(), new FrozenReleaseFilter(context));
    }
  }

  private FrozenReleaseFilter(ResourcePatternResolver resources) {
    this.resources = resources;
  }

  @Override
  public boolean match(MetadataReader reader, MetadataReaderFactory readers) throws IOException {
    String name = reader.getClassMetadata().getClassName().replace('.', '/');
    for (Matcher version = VERSION_FOLDER.matcher(name); version.find(); ) {
      String folder = name.substring(0, version.end());
      Boolean isCopy = isCopyByFolder.get(folder);
      if (isCopy == null) {
        isCopy = hasOwner(folder, name.substring(0, version.start()));
        isCopyByFolder.put(folder, isCopy);
      }
      if (isCopy) {
        return true;
      }
    }
    return false;
  }

  private boolean hasOwner(String folder, String parent) throws IOException {
    for (Resource file : resources.getResources("classpath*:" + parent + "/**/*.class")) {
      // A class file has the names of all that it calls as text.
      String code = file.getContentAsString(ISO_8859_1);
      String simpleName = Objects.requireNonNull(file.getFilename()).replace(".class", "");
      // The current release may itself be in such a package, and its class names itself.
      if (code.contains("runUntil")
          && !file.getURL().getPath().contains(folder + "/")
          && code.contains(RUN_UNTIL_DESCRIPTOR)
          && Pattern.compile(Pattern.quote(folder) + "(/\\w+)*/" + Pattern.quote(simpleName))
              .matcher(code)
              .find()) {
        return true;
      }
    }
    return false;
  }

  /** Spring requires both methods, for its cache of test contexts. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof FrozenReleaseFilter;
  }

  @Override
  public int hashCode() {
    return FrozenReleaseFilter.class.hashCode();
  }
}
