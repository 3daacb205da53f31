// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.races;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Loads the class path again, and inserts pauses into Balsa's classes. */
final class PausingClassLoader extends URLClassLoader {
  /** Its queue is where the remote client's callers meet the client's thread. */
  private static final String NETTY_LOOP = "io.netty.util.concurrent.SingleThreadEventExecutor";

  /** The search itself, the simulated disk and generated code. */
  private static final List<String> UNCHANGED = List.of(".races.", ".sim.", ".proto.");

  private final PauseInserter inserter = new PauseInserter(this::bytesOf);

  private PausingClassLoader(URL[] classPath) {
    super(classPath, ClassLoader.getPlatformClassLoader());
    setDefaultAssertionStatus(true);
  }

  /** The classes in the directories {@code overrides} replace those of the class path. */
  static PausingClassLoader of(List<Path> overrides) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (Path directory : overrides) {
      urls.add(directory.toUri().toURL());
    }
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    return new PausingClassLoader(urls.toArray(URL[]::new));
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    boolean isBalsa = name.startsWith("dev.balsa.") && UNCHANGED.stream().noneMatch(name::contains);
    if (!isBalsa && !name.equals(NETTY_LOOP)) {
      return super.findClass(name);
    }
    byte[] original = bytesOf(name).orElseThrow(() -> new ClassNotFoundException(name));
    byte[] changed = inserter.insertInto(original);
    return defineClass(name, changed, 0, changed.length);
  }

  private Optional<byte[]> bytesOf(String name) {
    try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
      return in == null ? Optional.empty() : Optional.of(in.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
