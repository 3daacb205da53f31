// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.contract;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.spi.LogEngine;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;

/** The default of {@link LogEngineContract#reopenAfterCrash}, which describes it. */
final class CrashRestart {
  private final LogEngineContract suite;
  private final List<LogEngine> abandoned = new ArrayList<>();
  private boolean isStandInClosed;

  CrashRestart(LogEngineContract suite) {
    this.suite = suite;
  }

  LogEngine restart(LogEngine running) throws IOException {
    if (running instanceof MemoryLogEngine) {
      // Its close saves nothing.
      return suite.reopen(running);
    }
    try (FileImage image = new FileImage(temporaryDirectories())) {
      image.capture();
      return image.hasFiles() ? restartFrom(image, running) : abandon(running);
    }
  }

  private LogEngine restartFrom(FileImage image, LogEngine running) throws IOException {
    Closeable closeAndUndo =
        () -> {
          running.close();
          image.restore();
        };
    try {
      return reopenStandIn(running, closeAndUndo);
    } catch (ClassCastException e) {
      // reopen needs the engine itself, and will close it again. That must not save anything.
      closeAndUndo.close();
      running.close();
      if (!image.matches()) {
        throw new AssertionError(
            "cannot simulate a crash: reopen casts its argument, and a second close() writes to"
                + " the files. Override reopenAfterCrash",
            e);
      }
      return suite.reopen(running);
    }
  }

  private LogEngine abandon(LogEngine running) {
    try {
      return reopenStandIn(running, () -> abandoned.add(running));
    } catch (IOException | RuntimeException e) {
      throw new AssertionError(
          "reopen failed while the old engine was still open. If the cause is a lock or a cast,"
              + " keep the engine's files in a @TempDir field, or override reopenAfterCrash",
          e);
    }
  }

  /** Passes {@code reopen} an engine that runs {@code onClose} in place of {@code close}. */
  private LogEngine reopenStandIn(LogEngine running, Closeable onClose) throws IOException {
    isStandInClosed = false;
    LogEngine next;
    // Also in the field, because reopen may close that in place of its argument.
    suite.engine = standIn(running, onClose);
    try {
      next = suite.reopen(suite.engine);
    } finally {
      suite.engine = running;
    }
    if (!isStandInClosed) {
      // It may have closed the engine by another reference, which would hide every loss.
      next.close();
      throw new AssertionError(
          "cannot simulate a crash: reopen did not close its argument. Close it there, or override"
              + " reopenAfterCrash");
    }
    return next;
  }

  private LogEngine standIn(LogEngine running, Closeable onClose) {
    return (LogEngine)
        Proxy.newProxyInstance(
            LogEngine.class.getClassLoader(),
            new Class<?>[] {LogEngine.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("close")) {
                isStandInClosed = true;
                onClose.close();
                return null;
              }
              try {
                return method.invoke(running, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /** Only these are known to belong to the test, so no other files are ever replaced. */
  private List<Path> temporaryDirectories() {
    List<Path> directories = new ArrayList<>();
    for (Class<?> type = suite.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (field.isAnnotationPresent(TempDir.class)) {
          directories.add(pathIn(field));
        }
      }
    }
    return directories;
  }

  private Path pathIn(Field field) {
    field.setAccessible(true);
    try {
      Object value = field.get(suite);
      return value instanceof File file ? file.toPath() : (Path) value;
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Frees the threads and handles of the engines that were left open. */
  void closeAbandoned() {
    for (LogEngine engine : abandoned) {
      try {
        engine.close();
      } catch (IOException | RuntimeException e) {
        // Its successor has taken over the storage, so it may well fail.
      }
    }
  }
}
