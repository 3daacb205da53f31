// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.balsa.raft.RawNode;
import dev.balsa.raft.checker.History;
import dev.balsa.raft.netty.TransportOptions;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.wal.Wal;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The exported API of the five published modules names only types that users can access. This
 * replaces javac's {@code -Xlint:exports}, which also rejects the JSpecify annotations.
 */
@Tag("slow")
class ExportedApiTest {
  private final Set<String> exported = new HashSet<>();
  private final Set<String> leaks = new TreeSet<>();

  @Test
  void signaturesNameOnlyAccessibleTypes() throws IOException, URISyntaxException {
    List<URL> modules = new ArrayList<>();
    for (Class<?> type :
        List.of(
            RawNode.class,
            RaftNode.class,
            Wal.class,
            TransportOptions.class,
            History.class,
            SimulationFailure.class)) {
      URL location = type.getProtectionDomain().getCodeSource().getLocation();
      Path path = Path.of(location.toURI());
      modules.add(
          path.toString().endsWith(".jar")
              ? URI.create("jar:" + location + "!/").toURL()
              : location);
      ModuleFinder.of(path).findAll().iterator().next().descriptor().exports().stream()
          .filter(export -> !export.isQualified())
          .map(ModuleDescriptor.Exports::source)
          .forEach(exported::add);
    }
    new ClassFileImporter()
        .importUrls(modules).stream().filter(this::isExported).forEach(this::check);

    // This constructor is protected, and only for the one subclass that the sealed class permits.
    assertThat(leaks)
        .containsExactly("dev.balsa.raft.RawNode.<init>: dev.balsa.raft.engine.Readies");
  }

  private void check(JavaClass type) {
    type.getSuperclass()
        .ifPresent(parent -> check(type.getName(), parent.getAllInvolvedRawTypes()));
    type.getInterfaces().forEach(parent -> check(type.getName(), parent.getAllInvolvedRawTypes()));
    for (JavaMember member : type.getMembers()) {
      if (isVisible(member.getModifiers())) {
        String name = type.getName() + "." + member.getName();
        check(name, member.getAllInvolvedRawTypes());
        if (member instanceof JavaCodeUnit code) {
          check(name, Set.copyOf(code.getExceptionTypes()));
        }
      }
    }
  }

  private void check(String user, Set<JavaClass> types) {
    types.stream()
        .filter(
            type ->
                !type.isPrimitive() && !type.getName().matches("javax?\\..*") && !isExported(type))
        .forEach(type -> leaks.add(user + ": " + type.getName()));
  }

  private boolean isExported(JavaClass type) {
    return exported.contains(type.getPackageName())
        && isVisible(type.getModifiers())
        && type.getEnclosingClass().map(this::isExported).orElse(true);
  }

  private static boolean isVisible(Set<JavaModifier> modifiers) {
    return (modifiers.contains(JavaModifier.PUBLIC) || modifiers.contains(JavaModifier.PROTECTED))
        && !modifiers.contains(JavaModifier.SYNTHETIC);
  }
}
