// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.Enumeration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Loads a kept release from its unpacked jars. The JDK reads them. This class only merges them with
 * the parent's jars in the deployed order, and hides those of the new release.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class KeptLoader extends URLClassLoader {
  static {
    registerAsParallelCapable();
  }

  final ReleaseFile file;
  private final KeptJars jars;

  KeptLoader(ReleaseFile file, KeptJars jars, ClassLoader parent) throws IOException {
    super("previous-release", new URL[0], parent);
    this.file = file;
    this.jars = jars;
    for (Path copy : jars.copies) {
      addURL(copy.toUri().toURL());
    }
    // This opens every jar, so that loading a class never depends on its file again.
    var _ = Collections.list(findResources(ReleaseFile.NAME));
  }

  /** False once the directory that has the copies is gone, as between two tests. */
  boolean hasFiles() {
    return jars.copies.stream().allMatch(Files::exists);
  }

  boolean has(String className) {
    return findResource(KeptRelease.pathOf(className)) != null;
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    String path = KeptRelease.pathOf(name);
    if (SharedCode.isOfJdk(path) || SharedCode.isShared(path)) {
      return getParent().loadClass(name);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      URL first = getResource(path);
      if (first != null) {
        return jars.isCopy(jars.rankOf(first, path))
            ? findClass(name)
            : getParent().loadClass(name);
      }
    }
    // A library may have generated this class for the new release, such as Item$HibernateProxy.
    if (getParent().getResource(path) != null || has(name.replaceFirst("\\$.*", ""))) {
      throw new ClassNotFoundException(name);
    }
    return getParent().loadClass(name);
  }

  @Override
  public @Nullable URL getResource(String path) {
    return resources(path).findFirst().orElse(null);
  }

  @Override
  public Enumeration<URL> getResources(String path) throws IOException {
    List<URL> all = Collections.list(findResources(path));
    all.addAll(Collections.list(getParent().getResources(path)));
    all.removeIf(url -> jars.rankOf(url, path) == KeptJars.HIDDEN);
    all.sort(Comparator.comparingInt(url -> jars.rankOf(url, path)));
    return Collections.enumeration(all);
  }
}
