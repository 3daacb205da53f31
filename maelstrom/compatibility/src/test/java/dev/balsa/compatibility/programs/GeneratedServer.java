// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.remote.Protocol;
import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;

/**
 * Runs the machine of a generated SQLite project, whose classes lie beside the data directory.
 *
 * <p>Arguments: those of {@link ServerProgram}.
 */
public final class GeneratedServer {
  /** The folder of the project's classes and resources. */
  public static final String PROJECT = "project";

  /** The packaged project, which replaces that folder if it exists. */
  public static final String JAR = "service.jar";

  /** Where a project with Maven's layout has its resources. */
  public static final String RESOURCES = "src/main/resources";

  private static final String PACKAGE = "dev.balsa.examples.sample.";

  private final ClassLoader project;
  private final TypedGroup<Object, Object, JdbcMachine<Object, Object>> group;

  private GeneratedServer(
      ClassLoader project, TypedGroup<Object, Object, JdbcMachine<Object, Object>> group) {
    this.project = project;
    this.group = group;
  }

  public static void main(String[] arguments) throws Exception {
    run(arguments, System.in, System.out);
  }

  /** Answers the requests of the input, until it ends. */
  @SuppressWarnings("unchecked") // the project's types are not known here
  public static void run(String[] arguments, InputStream in, PrintStream out) throws Exception {
    Path folder = Path.of(arguments[1]).resolveSibling(PROJECT);
    Path jar = folder.resolveSibling(JAR);
    URL[] classes =
        Files.exists(jar)
            ? new URL[] {jar.toUri().toURL()}
            : new URL[] {folder.toUri().toURL(), folder.resolve(RESOURCES).toUri().toURL()};
    try (URLClassLoader project = new URLClassLoader(classes)) {
      var protocol =
          (Protocol<Object, Object, Object, Object>)
              project.loadClass(PACKAGE + "SampleApi").getField("PROTOCOL").get(null);
      var constructor = project.loadClass(PACKAGE + "SampleMachine").getDeclaredConstructor();
      constructor.setAccessible(true);
      var machine = (JdbcMachine<Object, Object>) constructor.newInstance();
      // With the check, a service in a class folder is not founded.
      boolean checksRelease = Files.exists(jar) || Files.exists(Path.of(arguments[1]));
      try (var server =
          BalsaServer.of(protocol, machine, GeneratedServer::ask)
              .host(host -> host.options(options -> options.checkRelease(checksRelease)))
              .start(ServerProgram.flags(arguments))) {
        ServerProgram.serve(in, out, new GeneratedServer(project, server.group())::answer);
      }
    }
  }

  private static Object ask(JdbcMachine<Object, Object> machine, Object query) {
    try {
      var answer =
          machine.getClass().getDeclaredMethod("answer", query.getClass().getInterfaces()[0]);
      answer.setAccessible(true);
      return answer.invoke(machine, query);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private Object answer(String[] words) {
    try {
      return switch (words[0]) {
        case "groups" -> group.node().host().storedGroups();
        case "level" -> group.node().status().membership().featureLevel();
        case "version" -> group.node().applicationVersion();
        case "raise" -> {
          group.node().raiseApplicationVersion(Integer.parseInt(words[1])).join();
          yield "ok";
        }
        case "snapshot" -> group.node().takeSnapshot().join();
        case "call" -> call(words[1], newRecord(words[2], words[3], Long.valueOf(words[4])));
        case "ask" -> read(newRecord(words[1], words[2]));
        case "on-hand" -> {
          Object stock = read(newRecord("GetStock", words[1]));
          yield stock.getClass().getMethod("onHand").invoke(stock);
        }
        case "backup" -> {
          try (BackupWriter writer = BackupWriter.to(ServerProgram.pathIn(words))) {
            group.node().backup(writer);
          }
          yield "ok";
        }
        case "backup-level" -> {
          try (Backup backup = Backup.open(ServerProgram.pathIn(words))) {
            yield backup.part(1).featureLevel();
          }
        }
        default -> throw new IllegalArgumentException("unknown request " + words[0]);
      };
    } catch (IOException | ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private Object read(Object query) {
    return group.read(machine -> ask(machine, query)).join();
  }

  private Object newRecord(String name, Object... components) throws ReflectiveOperationException {
    return project
        .loadClass(PACKAGE + "SampleApi$" + name)
        .getConstructors()[0]
        .newInstance(components);
  }

  /** Returns the result, or the code of the rejection. */
  private Object call(String key, Object command) {
    try {
      return group.proposeOnce(key, command).join().value();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RejectedException rejection) {
        return rejection.code();
      }
      throw e;
    }
  }
}
