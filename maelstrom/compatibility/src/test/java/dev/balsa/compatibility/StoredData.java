// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.examples.kv.e2e.Project;
import dev.balsa.examples.kv.e2e.Shell;
import io.etcd.jetcd.KV;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The archives in {@code releases}: what each release has left behind in each scenario. */
enum StoredData {
  LOG(Build.RELEASE_8B1A292, LogScenario.class),
  KV(Build.RELEASE_8B1A292, KvScenario.class),
  SERVICE(Build.RELEASE_C2F0D16D, ServiceScenario.class),
  LEDGER(Build.RELEASE_C2F0D16D, LedgerScenario.class),
  SHARDS(Build.RELEASE_1A2188A8, ShardScenario.class),
  FENCE(Build.RELEASE_9230B7E9, FenceScenario.class),
  SERVER(Build.RELEASE_7E802C14, ServerScenario.class),
  CONVERTED(Build.RELEASE_339CF3B4, ConvertedScenario.class),
  DIVIDED(Build.RELEASE_9A140618, DividedScenario.class),
  GENERATED(Build.RELEASE_310E9850, GeneratedScenario.class),
  FROZEN(FrozenScenario.class, Build.RELEASE_FFD1AF3B, Build.RELEASE_327828EA),
  KEPT(Build.RELEASE_327828EA, KeptScenario.class),
  WAITING(Build.RELEASE_EC34E159, WaitingScenario.class),
  RAW_NODE(Build.RELEASE_EC34E159, RawNodeScenario.class),
  PLAIN(PlainScenario.class, Build.RELEASE_1A2188A8, Build.RELEASE_327828EA),
  PENDING(PendingScenario.class, Build.RELEASE_327828EA),
  TAILS(
      TailScenario.class,
      Build.RELEASE_8B1A292,
      Build.RELEASE_C2F0D16D,
      Build.RELEASE_1A2188A8,
      Build.RELEASE_D34FCF15,
      Build.RELEASE_7E802C14);

  /**
   * Files that name paths, such as text logs, compiled classes, and the native library that the
   * ledger unpacks.
   */
  private static final Pattern LEFT_OUT =
      Pattern.compile("LOG(\\.old.*)?|.*\\.(out|class|trace\\.db)|backup-folder|librocksdb.*");

  @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
  private final List<Build> releases;

  private final Class<? extends Scenario> type;

  /** A scenario of this release and all later ones. */
  StoredData(Build firstRelease, Class<? extends Scenario> type) {
    this.type = type;
    this.releases =
        Build.releases().stream().filter(each -> each.compareTo(firstRelease) >= 0).toList();
  }

  /** A scenario of these releases only. */
  StoredData(Class<? extends Scenario> type, Build... releases) {
    this.type = type;
    this.releases = List.of(releases);
  }

  /** Writes the newest release's archives of the named scenarios, or of all. */
  public static void main(String[] arguments) throws Exception {
    Build release = Build.newestRelease();
    List<String> chosen = List.of(arguments);
    assertThat(of(release).stream().map(StoredData::toString))
        .as("scenarios of %s", release)
        .containsAll(chosen);
    for (StoredData data : of(release)) {
      if (chosen.isEmpty() || chosen.contains(data.toString())) {
        data.store(release);
      }
    }
  }

  static List<StoredData> of(Build release) {
    return Stream.of(values()).filter(data -> data.releases.contains(release)).toList();
  }

  Scenario scenario(Build release, Path home, StoredPorts ports) throws IOException {
    return switch (this) {
      case LOG -> new LogScenario(release, home);
      case KV -> new KvScenario(home, ports.addresses(3));
      case SERVICE -> new ServiceScenario(release, home, ports.addresses(1));
      case LEDGER -> new LedgerScenario(home, ports.addresses(2));
      case SHARDS -> new ShardScenario(release, home, ports.addresses(4));
      case FENCE -> new FenceScenario(release, home, ports.addresses(2));
      case SERVER -> new ServerScenario(release, home, ports.addresses(2));
      case CONVERTED -> new ConvertedScenario(release, home, ports.addresses(2));
      case GENERATED -> new GeneratedScenario(release, home, ports.addresses(2));
      case FROZEN -> new FrozenScenario(release, home, ports.addresses(2));
      case KEPT -> new KeptScenario(release, home, ports.addresses(1));
      case WAITING -> new WaitingScenario(home, ports.addresses(2));
      case RAW_NODE -> new RawNodeScenario(home, ports.addresses(4));
      case PLAIN -> new PlainScenario(release, home, ports.addresses(1));
      case PENDING -> new PendingScenario(home, ports.addresses(3));
      case TAILS -> new TailScenario(release, home, ports.addresses(3));
      case DIVIDED -> new DividedScenario(release, home, ports.addresses(2));
    };
  }

  /** Whether the scenario overrides {@link Scenario#finishUpgrade}. */
  boolean hasUpgradeSteps() {
    return Stream.of(type.getMethods())
        .noneMatch(method -> method.getName().equals("finishUpgrade") && method.isDefault());
  }

  boolean hasTypedEntries(Build release) {
    return this != LOG && this != KV && this != RAW_NODE && release != Build.RELEASE_8B1A292;
  }

  void unpack(Build release, Path home) throws IOException {
    assertThat(archive(release)).as("run '.ci/compatibility store'").exists();
    Files.createDirectories(home);
    Shell.run("tar", "-xJf", archive(release).toString(), "-C", home.toString()).succeeds();
  }

  private Path archive(Build release) {
    return Build.ownFile("releases").resolve(release.commit()).resolve(this + ".tar.xz");
  }

  private void store(Build release) throws Exception {
    Path home = Files.createTempDirectory(Build.ownFile("target"), "stored-");
    try (StoredPorts ports = new StoredPorts(release);
        Scenario scenario = scenario(release, home, ports)) {
      scenario.fill(release, 1);
    }
    removeLocalFiles(home);
    Path archive = archive(release);
    Files.createDirectories(archive.getParent());
    Shell.run(
            "tar",
            "-cJf",
            archive.toString(),
            "--sort=name",
            "--owner=0",
            "--group=0",
            "--numeric-owner",
            "--mtime=2026-01-01",
            "-C",
            home.toString(),
            ".")
        .succeeds();
    Cluster.deleteTree(home);
    System.out.println(Project.root().relativize(archive) + ": " + Files.size(archive) + " bytes");
  }

  private static void removeLocalFiles(Path home) throws IOException {
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (LEFT_OUT.matcher(file.getFileName().toString()).matches()) {
          Files.delete(file);
        } else {
          boolean hasPath = Files.readString(file, ISO_8859_1).contains(Project.root().toString());
          assertThat(hasPath).as("whether %s names a path of this machine", file).isFalse();
        }
      }
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
