// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.io.ByteArrayInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Loads a kept release from memory, under its own class names. It sees the new release's libraries,
 * and none of that release's own resources.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class KeptLoader extends ClassLoader {
  static {
    registerAsParallelCapable();
  }

  final int firstVersion;
  final int version;
  final String hash;
  private final ReleaseContent content = new ReleaseContent();

  /** The URLs of the jars and folders that hold the new release's own files. */
  private final Set<String> newRoots = new HashSet<>();

  private @Nullable Path scannedJar;

  KeptLoader(ReleaseFile file, URL location, ClassLoader parent) throws IOException {
    super("previous-release", parent);
    firstVersion = file.firstVersion;
    version = file.version;
    hash = file.content.hash();
    for (Map.Entry<String, byte[]> each : file.content.below(ReleaseFile.MODULES).entrySet()) {
      content.put(each.getKey().substring(ReleaseFile.MODULES.length()), each.getValue());
    }
    for (Map.Entry<String, byte[]> each : file.content.files.entrySet()) {
      if (!each.getKey().startsWith(ReleaseFile.MODULES)) {
        content.put(each.getKey(), each.getValue());
      }
    }
    newRoots.add(
        rootOf(location, ReleaseFile.NAME)); // Gradle keeps resources in a folder of their own
    content.files.keySet().stream()
        .filter(path -> path.endsWith(".class") && !path.endsWith("module-info.class"))
        .forEach(this::addNewRootOf);
  }

  private void addNewRootOf(String path) {
    URL url = getParent().getResource(path);
    if (url != null) {
      newRoots.add(rootOf(url, path));
    }
  }

  /** The URL of the jar or folder that has this resource. */
  static String rootOf(@Nullable URL url, String path) {
    // By segments, because a URL encodes some characters.
    long segments = 1 + path.chars().filter(each -> each == '/').count();
    return String.valueOf(url).replaceFirst("(/[^/]+){" + segments + "}$", "/");
  }

  /** The release's own files in a folder and its subfolders, by path. Do not change the arrays. */
  public Map<String, byte[]> filesIn(String folder) {
    return Collections.unmodifiableMap(content.below(folder));
  }

  /** As {@link #getResources}, but only those of libraries. */
  public List<URL> libraryResources(String path) {
    return getParent()
        .resources(path)
        .filter(url -> newRoots.stream().noneMatch(url.toString()::startsWith))
        .toList();
  }

  boolean has(String className) {
    return content.files.containsKey(KeptRelease.pathOf(className));
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      byte[] code = content.files.get(KeptRelease.pathOf(name));
      if (loaded != null) {
        return loaded;
      } else if (code != null) {
        return defineClass(name, code, 0, code.length);
      }
    }
    // A library may have generated this class for the new release, such as Item$HibernateProxy.
    if (has(name.replaceFirst("\\$.*", "")) || isNewClass(KeptRelease.pathOf(name))) {
      throw new ClassNotFoundException(name);
    }
    return getParent().loadClass(name);
  }

  /** Members that still run the old jar would not find such a class by its name. */
  private boolean isNewClass(String path) {
    // By the package too, because a shaded jar also holds libraries.
    return !ReleaseContent.isLibrary(path)
        && !content.below(DeployedJar.domainOf(path)).isEmpty()
        && newRoots.contains(rootOf(getParent().getResource(path), path));
  }

  @Override
  public @Nullable InputStream getResourceAsStream(String path) {
    byte[] file = content.files.get(path);
    return file == null ? super.getResourceAsStream(path) : new ByteArrayInputStream(file);
  }

  @Override
  public @Nullable URL getResource(String path) {
    return resources(path).findFirst().orElse(null);
  }

  @Override
  public Enumeration<URL> getResources(String path) throws IOException {
    List<URL> all = new ArrayList<>();
    boolean isFile = content.files.containsKey(path);
    boolean isFolder = !content.below(path.replaceFirst("(?<=[^/])$", "/")).isEmpty();
    // JPA scans the jar that has this file.
    if (isFolder || (isFile && path.equals("META-INF/persistence.xml"))) {
      all.add(urlInJar(path));
    } else if (isFile) {
      all.add(new URL("previous-release", null, -1, "/" + path, new MemoryHandler()));
    }
    all.addAll(libraryResources(path));
    return Collections.enumeration(all);
  }

  /**
   * Libraries that scan packages, such as Spring Data, need a real jar. It is written only for
   * them, and again if a cleaner of temporary files has deleted it.
   */
  private synchronized URL urlInJar(String path) throws IOException {
    if (scannedJar == null || !Files.exists(scannedJar)) {
      Path jar = Files.createTempFile("balsa-previous-release", ".jar");
      jar.toFile().deleteOnExit();
      scannedJar = Files.write(jar, content.toZip());
    }
    try {
      String entry = new URI(null, null, "/" + path, null).getRawPath();
      return URI.create("jar:" + scannedJar.toUri() + "!" + entry).toURL();
    } catch (URISyntaxException e) {
      throw new IOException(e);
    }
  }

  private final class MemoryHandler extends URLStreamHandler {
    @Override
    protected URLConnection openConnection(URL location) throws IOException {
      byte[] file = content.files.get(location.getPath().substring(1));
      if (file == null) {
        throw new FileNotFoundException(location.toString());
      }
      return new URLConnection(location) {
        @Override
        public void connect() {}

        @Override
        public InputStream getInputStream() {
          return new ByteArrayInputStream(file);
        }

        @Override
        public long getContentLengthLong() {
          return file.length;
        }
      };
    }
  }
}
