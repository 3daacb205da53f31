// SPDX-License-Identifier: Apache-2.0
import java.io.File;
import java.io.IOException;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarFile;

/** Adds jars to the class path of Maven's JVM, for which the mvn script has no option. */
public final class ClassPathAgent {
  private ClassPathAgent() {}

  /** The argument names a file that holds a class path. */
  public static void premain(String file, Instrumentation jvm) throws IOException {
    for (String jar : Files.readString(Path.of(file)).strip().split(File.pathSeparator)) {
      jvm.appendToSystemClassLoaderSearch(new JarFile(jar));
    }
  }
}
