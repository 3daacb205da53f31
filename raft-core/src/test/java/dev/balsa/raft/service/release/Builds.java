// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javax.tools.ToolProvider;

/** Compiles, packs and loads the releases of a team's service, in the package com.example. */
public final class Builds implements AutoCloseable {
  private static final Map<List<String>, Build> COMPILED = new ConcurrentHashMap<>();
  private static final Pattern TYPE =
      Pattern.compile("public (?:\\w+ )*(?:class|interface) (\\w+)");

  private final Path directory;
  private final Map<Build, URLClassLoader> loaded = new HashMap<>();
  private final List<URLClassLoader> loaders = new ArrayList<>();

  /** The files of a jar, by path. The arrays are compared by identity. */
  public record Build(Map<String, byte[]> files) {
    public static final Build EMPTY = new Build(Map.of());

    public Build with(String path, byte[] file) {
      return plus(new Build(Map.of(path, file)));
    }

    public Build with(String path, String text) {
      return with(path, text.getBytes(UTF_8));
    }

    public Build plus(Build other) {
      Map<String, byte[]> all = new TreeMap<>(files);
      all.putAll(other.files);
      return new Build(all);
    }

    public Build only(String prefix) {
      Map<String, byte[]> some = new TreeMap<>(files);
      some.keySet().removeIf(path -> !path.startsWith(prefix));
      return new Build(some);
    }

    public Build movedTo(String folder) {
      Map<String, byte[]> moved = new TreeMap<>();
      files.forEach((path, file) -> moved.put(folder + path, file));
      return new Build(moved);
    }

    /** With an entry for each folder, as Maven writes. */
    public byte[] zip() {
      Map<String, byte[]> entries = new TreeMap<>(files);
      for (String path : files.keySet()) {
        for (int end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
          entries.put(path.substring(0, end + 1), new byte[0]);
        }
      }
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      try (ZipOutputStream out = new ZipOutputStream(bytes)) {
        for (Map.Entry<String, byte[]> entry : entries.entrySet()) {
          out.putNextEntry(new ZipEntry(entry.getKey()));
          out.write(entry.getValue());
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return bytes.toByteArray();
    }
  }

  public Builds(Path directory) {
    this.directory = directory;
  }

  /** Each source has one public type, by default in com.example. All tests share the result. */
  public Build compile(String... sources) {
    return COMPILED.computeIfAbsent(List.of(sources), this::compileAgain);
  }

  public Build compileAgain(List<String> sources) {
    try {
      Path classes = Files.createTempDirectory(directory, "classes");
      Path folder = Files.createTempDirectory(directory, "sources");
      String classPath = System.getProperty("java.class.path");
      List<String> arguments =
          new ArrayList<>(List.of("-proc:none", "-cp", classPath, "-d", classes.toString()));
      for (String source : sources) {
        String name = TYPE.matcher(source).results().findFirst().orElseThrow().group(1);
        Path file = folder.resolve(name + ".java");
        String text = source.startsWith("package ") ? source : "package com.example; " + source;
        arguments.add(Files.writeString(file, text).toString());
      }
      ByteArrayOutputStream errors = new ByteArrayOutputStream();
      String[] all = arguments.toArray(String[]::new);
      if (ToolProvider.getSystemJavaCompiler().run(null, errors, errors, all) != 0) {
        throw new AssertionError(errors.toString(UTF_8));
      }
      Build build = Build.EMPTY;
      try (Stream<Path> files = Files.walk(classes)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          String path = classes.relativize(file).toString().replace(File.separatorChar, '/');
          build = build.with(path, Files.readAllBytes(file));
        }
      }
      return build;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Path jar(Build build) {
    try {
      return Files.write(Files.createTempFile(directory, "build", ".jar"), build.zip());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A jar with this file name, in a folder of its own. */
  public Path jar(String name, Build build) throws IOException {
    return Files.write(Files.createTempDirectory(directory, "lib").resolve(name), build.zip());
  }

  public Path folder(Build build) throws IOException {
    Path folder = Files.createTempDirectory(directory, "unpacked");
    for (Map.Entry<String, byte[]> file : build.files.entrySet()) {
      Files.createDirectories(folder.resolve(file.getKey()).getParent());
      Files.write(folder.resolve(file.getKey()), file.getValue());
    }
    return folder;
  }

  /** What {@code keep-release} adds to the next build. */
  public Build kept(int version, Build deployed) {
    return kept(version, jar(deployed));
  }

  public Build kept(int version, Path deployed) {
    return kept(version, deployed.toString());
  }

  public Build kept(int version, String classPath, String... copy) {
    try (DeployedBuild build = DeployedBuild.open(classPath, "")) {
      Path target = directory.resolve(ReleaseFile.NAME);
      var _ = build.keep(version, List.of(copy), target);
      return Build.EMPTY.with(ReleaseFile.NAME, Files.readAllBytes(target));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A class of a build's jar. As in one process, each build has one class loader. */
  public Class<?> type(Build build, String simpleName) {
    return type(loaded.computeIfAbsent(build, any -> classPath(jar(build))), simpleName);
  }

  public Class<?> type(ClassLoader loader, String simpleName) {
    try {
      return loader.loadClass("com.example." + simpleName);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  public URLClassLoader classPath(Path... entries) {
    try {
      URL[] urls = new URL[entries.length];
      for (int i = 0; i < urls.length; i++) {
        urls[i] = entries[i].toUri().toURL();
      }
      loaders.add(new URLClassLoader(urls, Builds.class.getClassLoader()));
      return loaders.get(loaders.size() - 1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Calls the first public constructor, and throws what that throws. */
  public static Object create(Class<?> type, Object... arguments) {
    try {
      return type.getConstructors()[0].newInstance(arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() throws IOException {
    for (URLClassLoader loader : loaders) {
      loader.close();
    }
  }
}
