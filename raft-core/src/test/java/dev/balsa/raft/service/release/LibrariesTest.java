// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.release.WrongBuildException;
import dev.balsa.raft.service.release.Builds.Build;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which libraries belong to a release, and what their updates need. */
@Tag("slow")
class LibrariesTest {
  private static final String RATES =
      "package org.rates; public class Rates { public static String fee() { return \"%s \" + org.round.Round.mode(); } }";
  private static final String ROUND =
      "package org.round; public class Round { public static String mode() { return \"%s\"; } }";

  @TempDir Path directory;
  private Builds builds;
  private Build shop;

  @BeforeEach
  void compile() {
    builds = new Builds(directory);
    shop = shop("");
  }

  @AfterEach
  void close() throws IOException {
    builds.close();
  }

  private Build shop(String member) {
    return builds
        .compile(
            """
      public class Shop {
        %s
        void runPreviousRelease() {}
        public String toString() { return org.rates.Rates.fee(); }
      }
      """
                .formatted(member),
            RATES.formatted(""),
            ROUND.formatted(""))
        .only("com/");
  }

  private Build rates(String fee) {
    return builds.compile(RATES.formatted(fee), ROUND.formatted("")).only("org/rates/");
  }

  private Path smallRates(String fee) throws IOException {
    return builds.jar("rates-1.%s.jar".formatted(fee), rates(fee));
  }

  private Path largeRates(String fee) throws IOException {
    return builds.jar("rates-1.%s.jar".formatted(fee), rates(fee).with("table", new byte[2 << 20]));
  }

  private Path round(String mode) throws IOException {
    return builds.jar("round-2.jar", builds.compile(ROUND.formatted(mode)));
  }

  private Class<?> load(Build build, Path... libraries) {
    Stream<Path> all = Stream.concat(Stream.of(builds.jar(build)), Stream.of(libraries));
    return builds.type(builds.classPath(all.toArray(Path[]::new)), "Shop");
  }

  private ReleaseId id(Build build, Path... libraries) {
    return KeptRelease.idOf(load(build, libraries));
  }

  private String classPath(Build build, Path... libraries) {
    return Stream.concat(Stream.of(builds.jar(build)), Stream.of(libraries))
        .map(Path::toString)
        .collect(joining(File.pathSeparator));
  }

  private String runKept(Build build, Path... libraries) throws IOException {
    Path host = Files.createTempDirectory(directory, "host");
    return new KeptRelease(load(build, libraries)).newMachine(host).toString();
  }

  @Test
  void anUpdateOfALibraryOrOfItsDependencyIsAnotherRelease() throws IOException {
    ReleaseId deployed = id(shop, smallRates("a"), round("up"));
    assertThat(deployed.differences(id(shop, smallRates("b"), round("up"))))
        .containsExactly("rates");
    assertThat(deployed.differences(id(shop, smallRates("a"), round("down"))))
        .containsExactly("round");
    ReleaseId renamed = id(shop, round("up"), builds.jar("other.jar", rates("a")));
    assertThat(renamed.hash()).isEqualTo(deployed.hash());
    assertThat(renamed.fits(deployed)).isTrue();
    assertThat(ReleaseId.parse(deployed.toString())).isEqualTo(deployed);
  }

  @Test
  void anEmptyLiteralNamesNoFileOfAMultiReleaseJar() throws IOException {
    Build build = shop("String none() { return \"\"; }");
    Path other = builds.jar("other.jar", Build.EMPTY.with("META-INF/versions/9/a.txt", "a"));
    assertThat(id(build, smallRates("a"), round("up"), other))
        .isEqualTo(id(build, smallRates("a"), round("up")));
  }

  @Test
  void oneLineMakesAllUpdatesOfALibraryRestarts() throws IOException {
    ReleaseId deployed = id(shop, smallRates("a"), round("up"));
    assertThat(id(shop, smallRates("b"), round("up")).adviceOnLibraries(deployed))
        .contains(ReleaseId.RULES, "'same rates'");
    for (String line :
        List.of("same rates", "\uFEFF# why\r\n same  rates-1.a.jar \r\n", "same ra*")) {
      Build declared = shop.with(ReleaseId.RULES, line);
      ReleaseId updated = id(declared, smallRates("b"), round("up"));
      assertThat(updated.fits(deployed) && deployed.fits(updated)).as(line).isTrue();
      assertThat(updated.jarHash()).isEqualTo(deployed.jarHash());
      assertThat(id(declared, smallRates("c"), round("up")).hash()).isEqualTo(updated.hash());
      assertThat(id(declared, smallRates("c"), round("down")).fits(updated)).isFalse();
    }
  }

  @Test
  void aWrongLineIsRefused() throws IOException {
    Path rates = smallRates("a");
    assertThatThrownBy(() -> id(shop.with(ReleaseId.RULES, "rates"), rates))
        .hasMessageContainingAll("the line \"rates\"", "'same NAME'");
    assertThatThrownBy(() -> id(shop.with(ReleaseId.RULES, "include rules"), rates))
        .hasMessageContaining("'include rules', but the class path has no such jar");
  }

  @Test
  void aJarThatNoCodeNamesCountsIfItIsIncluded() throws IOException {
    Path one = builds.jar("rules.jar", Build.EMPTY.with("rule.txt", "1"));
    Path two = builds.jar("rules.jar", Build.EMPTY.with("rule.txt", "2"));
    assertThat(id(shop, one).fits(id(shop, two))).isTrue();
    Build included = shop.with(ReleaseId.RULES, "include rules");
    assertThat(id(included, one).differences(id(included, two))).containsExactly("rules");
  }

  @Test
  void aFolderThatTheMachineNamesBringsItsJar() throws IOException {
    Build reader = shop("String sql() { return \"db/migration\"; }");
    Path one = builds.jar("sql.jar", Build.EMPTY.with("db/migration/V1.sql", "1"));
    Path two = builds.jar("sql.jar", Build.EMPTY.with("db/migration/V1.sql", "2"));
    assertThat(id(reader, one).differences(id(reader, two))).containsExactly("sql");
  }

  @Test
  void mappingsThatOnlyALibraryNamesCount() {
    for (String path : List.of("mappings/orders.xml", "jpa-named-queries.properties")) {
      ReleaseId deployed = id(shop.with("META-INF/" + path, "a=1"));
      assertThat(id(shop.with("META-INF/" + path, "a=2")).fits(deployed)).as(path).isFalse();
    }
    assertThat(id(shop.with("META-INF/maven/shop/pom.xml", "2")).fits(id(shop))).isTrue();
    assertThat(id(shop.with("META-INF/sbom/bom.xml", "2")).fits(id(shop))).isTrue();
  }

  @Test
  void theOrderOfJarsCountsWhereTheyHaveTheSameFile() throws IOException {
    Build reader = shop("String fees() { return \"fees.txt\"; }");
    Path one = builds.jar("one.jar", Build.EMPTY.with("fees.txt", "1"));
    Path two = builds.jar("two.jar", Build.EMPTY.with("fees.txt", "2"));
    assertThat(id(reader, one, two).differences(id(reader, two, one)))
        .containsExactly(ReleaseId.ORDER);
  }

  @Test
  void aLibraryWithManyClassesIsHashedButNotEntered() throws IOException {
    Build large = rates("a");
    for (int i = 0; i < 600; i++) {
      large = large.with("org/rates/Unused" + i + ".class", "code");
    }
    Path rates = builds.jar("rates.jar", large);
    assertThat(id(shop, rates, round("up")).jars())
        .map(ReleaseId.Artifact::name)
        .containsExactly(ReleaseId.OWN, "rates");
    assertThat(id(shop.with(ReleaseId.RULES, "include rates"), rates, round("up")).jars())
        .map(ReleaseId.Artifact::name)
        .containsExactly(ReleaseId.OWN, "rates", "round");
  }

  @Test
  void smallLibrariesAreCopied() throws IOException {
    Build next = shop.plus(builds.kept(1, classPath(shop, smallRates("a"), round("up"))));
    assertThat(runKept(next, smallRates("b"), round("down"))).isEqualTo("a up");
    assertThat(runKept(next)).isEqualTo("a up");
  }

  @Test
  void aChangeOfAPinnedLibraryIsRefusedWithBothRemedies() throws IOException {
    String deployed = classPath(shop, largeRates("a"), round("up"));
    Build next = shop.plus(builds.kept(1, deployed));
    assertThat(runKept(next, largeRates("a"), round("up"))).isEqualTo("a up");
    assertThatThrownBy(() -> runKept(next, largeRates("b"), round("up")))
        .isInstanceOf(WrongBuildException.class)
        .hasMessageContainingAll(
            "'same rates'", "keep-release VERSION DEPLOYED_JAR --copy rates.jar");
    // The pinned library would not see a copy of its own dependency.
    assertThatThrownBy(() -> runKept(next, largeRates("a"), round("down")))
        .hasMessageContaining("--copy round.jar");

    Build declared = next.with(ReleaseId.RULES, "same rates");
    assertThat(runKept(declared, largeRates("b"), round("up"))).isEqualTo("b up");
    assertThatThrownBy(() -> runKept(declared, round("up"))).hasMessageContaining("--copy rates");
    for (String name : List.of("rates.jar", "round")) {
      Build copied = shop.plus(builds.kept(1, deployed, name));
      assertThat(runKept(copied, largeRates("b"), round("down"))).isEqualTo("a up");
    }
    assertThatThrownBy(() -> builds.kept(1, deployed, "guava"))
        .hasMessageContaining("cannot copy guava");
  }

  @Test
  void theLibraryOfAnArgumentIsPinnedAndCannotBeCopied() throws IOException {
    Build takes = shop("Shop() {} Shop(org.rates.Rates rates) {}");
    String deployed = classPath(takes, smallRates("a"), round("up"));
    Build next = takes.plus(builds.kept(1, deployed));
    assertThatThrownBy(() -> runKept(next, smallRates("b"), round("up")))
        .hasMessageContainingAll("'same rates'", "cannot be copied");
    assertThatThrownBy(() -> builds.kept(1, deployed, "round"))
        .hasMessageContaining("an argument of the machine's constructor needs it");
  }

  @Test
  void balsasDependencyInAShadedJarCountsOnlyIfTheMachineReachesIt() throws IOException {
    String numbers = "package com.google.i18n; public class Numbers {}";
    Build shaded =
        builds
            .compile("public class Shop { com.google.i18n.Numbers runPreviousRelease; }", numbers)
            .with(SharedCode.BALSA, "1")
            .with("io/netty/Channel.class", "1")
            .with("com/google/i18n/data", "1");
    Build upgraded = shaded.with(SharedCode.BALSA, "2").with("io/netty/Channel.class", "2");
    assertThat(id(upgraded).hash()).isEqualTo(id(shaded).hash());
    assertThat(id(shaded.with("com/google/i18n/data", "2")).differences(id(shaded)))
        .containsExactly("com.google.i18n");
  }

  @Test
  void aBuildIsCheckedAsItsStartWould() throws IOException {
    String deployed = classPath(shop, largeRates("a"), round("up"));
    ReleaseId running = id(shop, largeRates("a"), round("up"));
    Build next = shop("int added;").plus(builds.kept(1, deployed));
    assertThat(check(deployed, running)).isEqualTo("restart");
    assertThat(check(classPath(next, largeRates("a"), round("up")), running)).isEqualTo("new");
    assertThat(check(classPath(shop, largeRates("b"), round("up")), running))
        .contains("differs from the running release in rates", "keep-release 1", "'same rates'");
    assertThat(check(classPath(next, largeRates("b"), round("up")), running))
        .contains("--copy rates.jar");
    ReleaseId hotfix = id(shop("int fixed;"), largeRates("a"), round("up"));
    assertThat(check(classPath(next, largeRates("a"), round("up")), hotfix))
        .contains("its kept release differs from the running one in the machine's jar");
  }

  private static String check(String classPath, ReleaseId running) throws IOException {
    try (DeployedBuild build = DeployedBuild.open(classPath, "")) {
      build.requireFit(1, running);
      return build.isNewReleaseAt(1) ? "new" : "restart";
    } catch (WrongBuildException e) {
      return e.getMessage();
    }
  }

  @Test
  void aLargeLibraryThatReadsTheMachinesFileIsCopied() throws IOException {
    String source =
        "package org.rates; public class Rates { public static String fee() { return new java.util.Scanner(Rates.class.getResourceAsStream(\"/fee.txt\")).next(); } }";
    Path rates = builds.jar("rates.jar", builds.compile(source).with("table", new byte[2 << 20]));
    Build kept = builds.kept(1, classPath(shop.with("fee.txt", "old"), rates));
    assertThat(runKept(shop.with("fee.txt", "new").plus(kept), rates)).isEqualTo("old");
  }

  @Test
  void theLibraryOfATypeArgumentIsPinned() throws IOException {
    Build takes = shop("Shop() {} Shop(java.util.List<org.rates.Rates> all) {}");
    Build next = takes.plus(builds.kept(1, classPath(takes, smallRates("a"), round("up"))));
    assertThatThrownBy(() -> runKept(next, smallRates("b"), round("up")))
        .hasMessageContaining("cannot be copied");
  }

  @Test
  void aPartOfAShadedJarFitsItsOriginalJarInATest() throws IOException {
    Build all =
        builds.compile(
            "public class Shop { void runPreviousRelease() {} public String toString() { return io.netty.Ids.next(); } }",
            "package io.netty; public class Ids { public static String next() { return \"1\"; } }");
    Build shaded = all.with(SharedCode.BALSA, "1").with("io/netty/large", new byte[2 << 20]);
    Build next = all.only("com/").plus(builds.kept(1, shaded));
    assertThat(runKept(next, builds.jar("netty-common.jar", all.only("io/")))).isEqualTo("1");
  }

  @Test
  void aDotNamesNoFolderAndAContinuedValueIsNoComment() throws IOException {
    Path settings = builds.folder(Build.EMPTY.with("logback.xml", ""));
    assertThat(id(shop("String dot() { return \".\"; }"), settings).hasFolder()).isFalse();
    assertThat(id(shop.with("a.properties", "color=\\\n#f00")).hash())
        .isNotEqualTo(id(shop.with("a.properties", "color=\\\n#0f0")).hash());
  }

  @Test
  void theKeepTakesWildcards() throws IOException {
    Path lib = smallRates("a").getParent();
    Files.copy(round("up"), lib.resolve("round.jar"));
    Build next = shop.plus(builds.kept(1, classPath(shop) + File.pathSeparator + lib + "/*"));
    assertThat(runKept(next)).isEqualTo("a up");
    assertThatThrownBy(() -> builds.kept(1, shop))
        .hasMessageContainingAll("needs org.rates.Rates", "whole class path");
  }
}
