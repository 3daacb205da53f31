// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.release;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.service.release.Builds.Build;
import dev.balsa.raft.service.release.DeployedBuild.Kept;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarFile;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a kept release holds, how it is hashed, and how it is loaded. */
@Tag("slow")
class ReleaseFileTest {
  private static final String MACHINE =
      "public class Shop { void runPreviousRelease() {} int fee() { return %s; } }";
  private static final String API = "public class Api { static final int VERSION = %s; }";

  @TempDir Path directory;
  private Builds builds;
  private Build first;

  @BeforeEach
  void compile() {
    builds = new Builds(directory);
    first = shop(1).with("db/V1.sql", "one");
  }

  @AfterEach
  void close() throws IOException {
    builds.close();
  }

  private Build shop(int fee) {
    return builds.compile(MACHINE.formatted(fee));
  }

  private Kept keep(int version, Build build) throws IOException {
    return keep(version, builds.jar(build).toString());
  }

  private Kept keep(int version, String classPath, String... copy) throws IOException {
    try (DeployedBuild build = DeployedBuild.open(classPath, "")) {
      return build.keep(version, List.of(copy), directory.resolve("kept"));
    }
  }

  /** Also checks that the keep, the start and the kept release agree on it. */
  private String hash(Build build) throws IOException {
    String atStart = KeptRelease.idOf(builds.type(build, "Shop")).hash();
    assertThat(keep(9, build).hash()).isEqualTo(atStart);
    assertThat(KeptRelease.idOf(previousOf(shop(2).plus(builds.kept(9, build)))).hash())
        .isEqualTo(atStart);
    return atStart;
  }

  private Class<?> previousOf(Build build) throws IOException {
    return previousOf(builds.type(build, "Shop"));
  }

  private Class<?> previousOf(Class<?> shop) throws IOException {
    return new KeptRelease(shop)
        .newMachine(Files.createTempDirectory(directory, "host"))
        .getClass();
  }

  private static ReleaseFile read(Build kept) throws IOException {
    return ReleaseFile.read(kept.files().get(ReleaseFile.NAME));
  }

  /** The files of all copies, in their order. */
  private static List<String> filesOf(Build kept) throws IOException {
    List<String> files = new ArrayList<>();
    for (byte[] copy : read(kept).copies()) {
      files.addAll(Zips.read(new ByteArrayInputStream(copy)).keySet());
    }
    return files;
  }

  private static String text(URL url) throws IOException {
    try (InputStream in = url.openStream()) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  /** Members store them. */
  @Test
  void theHashesOfGivenFilesNeverChange() throws IOException {
    Build fixed = Build.EMPTY.with("com/example/A.class", "runPreviousRelease").with("a.txt", "a");
    try (OpenJars open = new OpenJars()) {
      open.add(builds.jar(fixed).toUri().toURL());
      var release =
          new Reach(new ClassPath(open.jars), open.jars.get(0), List.of("com/example/A.class"));
      assertThat(JarHash.idOf(release)).hasToString("53332a52d9e47af8 (machine)=7497a7f8189d9d9f");
    }
  }

  @Test
  void aFileOfPreview14RunsWithItsModules() throws Exception {
    Build modules = builds.compile(API.formatted(1)).movedTo("META-INF/balsa-modules/");
    byte[] file = first.plus(modules).with(FirstFormat.HEADER, "versions 1 to 1\nfiles 3\n").zip();
    Build second = shop(2).plus(builds.compile(API.formatted(2))).with("db/V2.sql", "two");
    Class<?> old = previousOf(second.with(ReleaseFile.NAME, file));

    ReleaseId deployed = KeptRelease.idOf(builds.type(first, "Shop"));
    assertThat(KeptRelease.idOf(old).hash()).isEqualTo(deployed.jarHash());
    assertThat(KeptRelease.idOf(old).fits(deployed)).isTrue();
    assertThat(versionIn(old.getClassLoader())).isEqualTo(1);
    assertThat(text(old.getResource("/db/V1.sql"))).isEqualTo("one");
    assertThat(old.getResource("/db/V2.sql")).isNull();
    assertThat(keep(1, second.with(ReleaseFile.NAME, file)).isCarried()).isTrue();
  }

  private int versionIn(ClassLoader loader) throws ReflectiveOperationException {
    var version = builds.type(loader, "Api").getDeclaredField("VERSION");
    version.setAccessible(true);
    return version.getInt(null);
  }

  @Test
  void theOrderOfASealedTypesSubclassesIsNotHashed() throws IOException {
    String api =
        """
        public interface Api {
          sealed interface Kind { default String name() { return "%s" + this; } }
          record First() implements Kind {}
          record Second() implements Kind {}
        }
        """;
    String user = "import com.example.Api.*; public class User { Second second; }";
    Build one = first.plus(builds.compile(api.formatted("a"), user));
    assertThat(hash(first.plus(builds.compile(user, api.formatted("a"))))).isEqualTo(hash(one));
    assertThat(hash(first.plus(builds.compile(api.formatted("b"), user)))).isNotEqualTo(hash(one));
  }

  @ParameterizedTest
  @CsvSource({
    "application.properties, '\"classpath:/application.properties\"'",
    "META-INF/fees/de.json, '\"/META-INF/fees/\" + this + \".json\"'",
    "version.properties, 'java.util.ResourceBundle.getBundle(\"version\")'"
  })
  void aStampOrSettingThatTheCodeNamesIsHashed(String path, String name) throws IOException {
    Build reader = builds.compile(MACHINE.formatted("(%s).hashCode()".formatted(name)));
    assertThat(hash(reader.with(path, "fee=1"))).isNotEqualTo(hash(reader.with(path, "fee=2")));
  }

  @Test
  void theManifestIsHashedAsFarAsTheCodeReadsIt() throws IOException {
    Build reader =
        builds.compile(
            MACHINE.formatted("getClass().getPackage().getImplementationVersion().length()"));
    String manifest = "Implementation-Version: %s\nBuild-Time: %s\n";
    assertThat(hash(reader.with(JarFile.MANIFEST_NAME, manifest.formatted(1, 1))))
        .isEqualTo(hash(reader.with(JarFile.MANIFEST_NAME, manifest.formatted(1, 2))))
        .isNotEqualTo(hash(reader.with(JarFile.MANIFEST_NAME, manifest.formatted(2, 1))));
    assertThat(hash(first.with(JarFile.MANIFEST_NAME, manifest.formatted(1, 1))))
        .isEqualTo(hash(first));
  }

  @Test
  void aRebuildOfTheSameSourcesHasTheSameHash() throws IOException {
    Build again = builds.compileAgain(List.of(MACHINE.formatted(1))).with("db/V1.sql", "one");
    assertThat(hash(again)).isEqualTo(hash(first)).matches("[0-9a-f]{16}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "git.properties",
        "build.properties",
        "META-INF/build-info.properties",
        "META-INF/maven/com.example/shop/pom.properties",
        "application.yml",
        "config/application-prod.properties",
        "logback-spring.xml"
      })
  void aBuildStampOrASettingIsNotHashed(String path) throws IOException {
    assertThat(hash(first.with(path, "time=12:00"))).isEqualTo(hash(first));
  }

  @Test
  void aPropertyIsHashedButNotItsComment() throws IOException {
    assertThat(hash(first.with("fees.properties", "#Mon 12:00\nfee=1\n")))
        .isEqualTo(hash(first.with("fees.properties", "#Tue 13:00\nfee=1\n")))
        .isNotEqualTo(hash(first.with("fees.properties", "#Mon 12:00\nfee=2\n")));
  }

  @Test
  void anyOtherClassOrResourceIsHashed() throws IOException {
    assertThat(
            List.of(
                hash(first),
                hash(first.plus(shop(3))),
                hash(first.with("db/V1.sql", "two")),
                hash(first.with("META-INF/orm.xml", "mapping")),
                hash(first.with("META-INF/services/com.example.Rule", "com.example.A")),
                hash(first.with("META-INF/services/com.example.Rule", "com.example.B")),
                hash(first.with("org/other/Controller.class", "code"))))
        .doesNotHaveDuplicates();
  }

  /** As with a Java agent, or a library that the machine does not use. */
  @Test
  void theRestOfTheClassPathIsNotHashed() throws IOException {
    Path other = builds.jar(builds.compile(API.formatted(1)).with("fees.properties", "fee=1"));
    Class<?> shop = builds.type(builds.classPath(other, builds.jar(first)), "Shop");
    assertThat(KeptRelease.idOf(shop).hash()).isEqualTo(hash(first));
  }

  @Test
  void aShadedJarIsKeptAndHashedWithoutBalsa() throws IOException {
    Build shaded =
        first
            .with(SharedCode.BALSA, "runPreviousRelease")
            .with("io/netty/Channel.class", "code")
            .with("META-INF/services/java.sql.Driver", "# merged\norg.sqlite.JDBC\n")
            .with("org/sqlite/native/libsqlitejdbc.so", "code")
            .with("google/protobuf/any.proto", "text");
    assertThat(hash(shaded)).isEqualTo(hash(first));
    assertThat(filesOf(builds.kept(1, shaded)))
        .containsExactly(
            "META-INF/services/java.sql.Driver", "com/example/Shop.class", "db/V1.sql");
  }

  @Test
  void classesInAFolderHaveNoHashAndCannotBeKept() throws IOException {
    Path folder = builds.folder(first);
    ReleaseId id = KeptRelease.idOf(builds.type(builds.classPath(folder), "Shop"));
    assertThat(id.hash()).isEmpty();
    assertThat(id.hasFolder()).isTrue();
    assertThatThrownBy(() -> keep(1, folder.toString())).hasMessageContaining("pack it into a jar");
  }

  @ParameterizedTest
  @ValueSource(strings = {"BOOT-INF", "WEB-INF"})
  void anApplicationsArchiveIsKeptWithItsModulesAndWithoutUnusedLibraries(String folder)
      throws IOException {
    Build boot =
        first
            .movedTo(folder + "/classes/")
            .with("org/springframework/boot/loader/Launcher.class", "code")
            .with(folder + "/lib/api-1.0.jar", builds.compile(API.formatted(1)).zip())
            .with(folder + "/lib/json.jar", Build.EMPTY.with("org/json/Json.class", "code").zip());
    assertThat(keep(1, boot)).isEqualTo(new Kept(hash(first), false, List.of("api"), List.of()));
    assertThat(filesOf(builds.kept(1, boot)))
        .containsExactly("com/example/Shop.class", "db/V1.sql", "com/example/Api.class");
  }

  @Test
  void theMachineOfASpringBootJarMayBeInAModule() throws IOException {
    Build boot =
        builds
            .compile(API.formatted(1))
            .movedTo("BOOT-INF/classes/")
            .with("BOOT-INF/lib/shop.jar", first.zip());
    assertThat(keep(1, boot).hash()).isEqualTo(hash(first));
  }

  @Test
  void theOldCodeRunsWithItsOwnModules() throws Exception {
    Path api = builds.jar(builds.compile(API.formatted(1)));
    String manifest = "Class-Path: missing.jar " + api.getFileName() + "\n";
    Build kept = builds.kept(1, first.with(JarFile.MANIFEST_NAME, manifest));
    Path newApi = builds.jar(builds.compile(API.formatted(2)).with("added.txt", "new"));
    Class<?> shop = builds.type(builds.classPath(builds.jar(shop(2).plus(kept)), newApi), "Shop");

    ClassLoader old = previousOf(shop).getClassLoader();
    assertThat(versionIn(old)).isEqualTo(1);
    assertThat(old.getResource("added.txt")).isNull();
  }

  @Test
  void whatSpringBootLeavesOutsideItsFolderIsKeptAndHashed() throws IOException {
    Build boot = first.movedTo("BOOT-INF/classes/").with("META-INF/orm.xml", "mapping");
    assertThat(keep(1, boot).hash()).isEqualTo(hash(first.with("META-INF/orm.xml", "mapping")));
    ClassLoader old = previousOf(shop(2).plus(builds.kept(1, boot))).getClassLoader();
    assertThat(text(old.getResource("META-INF/orm.xml"))).isEqualTo("mapping");
  }

  @Test
  void theKeptReleaseOfAnotherServiceIsIgnored() throws IOException {
    Build billing = builds.compile(MACHINE.formatted(1).replace("Shop", "Billing"));
    Build other = billing.plus(builds.kept(1, billing));
    Class<?> shop = builds.type(builds.classPath(builds.jar(other), builds.jar(first)), "Shop");
    assertThat(new KeptRelease(shop).hasPrevious()).isFalse();

    Path second = builds.jar(shop(2).plus(builds.kept(1, first)));
    Class<?> next = builds.type(builds.classPath(builds.jar(other), second), "Shop");
    assertThat(KeptRelease.idOf(previousOf(next)).hash()).isEqualTo(hash(first));

    Build boot = first.movedTo("BOOT-INF/classes/").with("BOOT-INF/lib/billing.jar", other.zip());
    assertThat(keep(1, boot))
        .isEqualTo(new Kept(hash(first), false, List.of("billing"), List.of()));
  }

  @Test
  void theReleaseIsTheJarOfTheConcreteMachine() throws IOException {
    Build all =
        builds.compile(
            "public abstract class Base { void runPreviousRelease() {} }",
            "public class Shop extends Base { long fee = 1L << 40; }",
            "public class Web { void runUntilDone() {} }");
    Build shop = all.only("com/example/Shop");
    Build boot =
        all.only("com/example/Web")
            .movedTo("BOOT-INF/classes/")
            .with("BOOT-INF/lib/base.jar", all.only("com/example/Base").zip())
            .with("BOOT-INF/lib/shop.jar", shop.zip());
    assertThat(read(builds.kept(1, boot)).machines).containsExactly("com/example/Shop.class");
    assertThat(read(builds.kept(1, boot)).id.jars())
        .map(ReleaseId.Artifact::name)
        .containsExactly(ReleaseId.OWN, "base");
  }

  @Test
  void aKeepWithoutAModuleThatTheCodeNeedsIsRefused() throws IOException {
    Build all = builds.compile(MACHINE.formatted("new Api().hashCode()"), API.formatted(1));
    Build shop =
        all.only("com/example/Shop").with(JarFile.MANIFEST_NAME, "Class-Path: api.jar other.jar\n");
    assertThatThrownBy(() -> keep(1, shop))
        .hasMessageContainingAll("needs com.example.Api", "perhaps from api.jar");
    Files.write(directory.resolve("api.jar"), all.only("com/example/Api").zip());
    assertThat(keep(1, shop).copied()).containsExactly("api");
  }

  @Test
  void aLibraryMayBeLargerThanARelease() throws IOException {
    try (var out = new ZipOutputStream(Files.newOutputStream(directory.resolve("large.jar")))) {
      out.setLevel(Deflater.BEST_SPEED);
      out.putNextEntry(new ZipEntry("native.so"));
      byte[] mebibyte = new byte[1 << 20];
      for (int size = 0; size <= Zips.MAX_BYTES; size += mebibyte.length) {
        out.write(mebibyte);
      }
    }
    assertThat(keep(1, first.with(JarFile.MANIFEST_NAME, "Class-Path: large.jar\n")).hash())
        .isEqualTo(hash(first));
  }

  @Test
  void theOldCodeFindsNoNewClassByItsName() {
    Build second = shop(2).plus(builds.compile(API.formatted(2))).plus(builds.kept(1, first));
    assertThatThrownBy(() -> previousOf(second).getClassLoader().loadClass("com.example.Api"))
        .isInstanceOf(ClassNotFoundException.class);
  }

  @Test
  void aBuildHoldsOneEarlierRelease() throws IOException {
    Build second = shop(2).plus(builds.kept(1, first));
    ReleaseFile kept = read(builds.kept(3, second));
    assertThat(filesOf(builds.kept(3, second))).containsExactly("com/example/Shop.class");
    assertThat(List.of(kept.firstVersion, kept.version)).containsExactly(2, 3);
    assertThat(hash(second)).isEqualTo(hash(shop(2)));
  }

  @Test
  void aJarThatIsNotRaisedGivesTheReleaseThatItCarries() throws IOException {
    Build kept = builds.kept(1, first);
    assertThat(keep(1, shop(2).plus(kept)))
        .isEqualTo(new Kept(hash(first), true, List.of(), List.of()));
    assertThat(builds.kept(1, shop(2).plus(kept)).files().get(ReleaseFile.NAME))
        .isEqualTo(kept.files().get(ReleaseFile.NAME));
  }

  @Test
  void aRefusedKeepLeavesTheFile() throws IOException {
    Path target = Files.writeString(directory.resolve("kept"), "before");
    Build third = shop(3).plus(builds.kept(2, first));
    assertThatThrownBy(() -> keep(1, third)).hasMessageContaining("has no code for version 1");
    assertThatThrownBy(() -> keep(0, first)).hasMessageContaining("must be from 1");
    assertThatThrownBy(() -> keep(1, builds.compile(API.formatted(1))))
        .hasMessageContaining("pass the jar that has the machine's class");
    assertThatThrownBy(() -> keep(1, target.toString())).isInstanceOf(IOException.class);
    assertThat(target).hasContent("before");
  }

  @Test
  void aFilteredOrTruncatedFileIsRefused() {
    byte[] zip = builds.kept(1, first).files().get(ReleaseFile.NAME);
    int lastFile = new String(zip, ISO_8859_1).lastIndexOf("PK\3\4");
    for (byte[] corrupt :
        List.of(new String(zip, UTF_8).getBytes(UTF_8), Arrays.copyOf(zip, lastFile))) {
      assertThatThrownBy(() -> previousOf(shop(2).with(ReleaseFile.NAME, corrupt)))
          .hasMessageContaining("previous.release is corrupt; exclude it from resource filtering");
    }
  }

  @Test
  void theOldCodeSeesItsOwnResourcesAndThoseOfLibraries() throws IOException {
    Build second =
        shop(2).with("db/V1.sql", "edited").with("db/V2.sql", "two").plus(builds.kept(1, first));
    ClassLoader old = previousOf(second).getClassLoader();
    assertThat(old.resources("db/V1.sql")).hasSize(1);
    assertThat(text(old.getResource("db/V1.sql"))).isEqualTo("one");
    assertThat(old.getResourceAsStream("db/V2.sql")).isNull();
    assertThat(old.getResource(ReleaseFile.NAME)).isNull();
    assertThat(old.getResource(SharedCode.BALSA)).isNotNull();
  }

  /** Hibernate would take the new entity's proxy for the old one's. */
  @Test
  void theOldCodeGetsNoClassThatBelongsToANewOne() throws IOException {
    Build second = builds.compile("public class Shop { class Proxy {} }");
    ClassLoader old = previousOf(second.plus(builds.kept(1, first))).getClassLoader();
    assertThatThrownBy(() -> old.loadClass("com.example.Shop$Proxy"))
        .isInstanceOf(ClassNotFoundException.class);
  }

  @Test
  void theJarsAreUnpackedIntoTheHostsDirectoryInPlaceOfOtherBuilds() throws IOException {
    Path host = directory.resolve("machines");
    for (Build deployed : List.of(shop(3), first)) {
      Class<?> shop = builds.type(shop(2).plus(builds.kept(1, deployed)), "Shop");
      URL url = new KeptRelease(shop).newMachine(host).getClass().getResource("Shop.class");
      assertThat(url.toString()).startsWith("jar:" + host.toUri().toURL());
    }
    assertThat(host.resolve("kept-release/com.example.Shop").toFile().list())
        .containsExactly(hash(first));
  }
}
