// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import dev.balsa.examples.kv.e2e.Cluster;
import dev.balsa.examples.kv.e2e.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * The folders of a release's archive {@code torn}. Each has three members, whose disks have stored
 * only the trailer of their last write.
 */
@NullMarked
enum TornData {
  COMMAND,
  /** The release has started on each member since. Preview 14 has left a file {@code *.torn}. */
  COMMAND_OPENED,
  CONFIGURATION,
  /** Preview 14 has discarded the write on each member, and preview 13 has set its log aside. */
  CONFIGURATION_OPENED;

  private static final String ANSWERED = "answered.txt";

  /** Writes the archive of the release whose commit is the argument. */
  public static void main(String[] arguments) throws IOException {
    Build release =
        Build.releases().stream()
            .filter(each -> each.commit().equals(arguments[0]))
            .findAny()
            .orElseThrow();
    Path home = Files.createTempDirectory(Build.ownFile("target"), "torn-");
    Path stored = home.resolve("stored");
    try (StoredPorts ports = new StoredPorts(release)) {
      PowerCut.Recording cuts = PowerCut.record(release, home, ports.addresses(3));
      for (TornData data : values()) {
        data.fill(release, cuts, stored, ports);
      }
    }
    Shell.run(
            "tar",
            "-cJf",
            archive(release).toString(),
            "--exclude=*.out",
            "--sort=name",
            "--owner=0",
            "--group=0",
            "--numeric-owner",
            "--mtime=2026-01-01",
            "-C",
            stored.toString(),
            ".")
        .succeeds();
    Cluster.deleteTree(home);
  }

  private void fill(Build release, PowerCut.Recording cuts, Path home, StoredPorts ports)
      throws IOException {
    PowerCut cut =
        this == COMMAND || this == COMMAND_OPENED ? cuts.inACommand() : cuts.inAConfiguration();
    for (ServiceMember member : members(home, ports)) {
      cut.leave(member, PowerCut.Stored.ONLY_THE_TRAILER);
      if (this == COMMAND_OPENED || this == CONFIGURATION_OPENED) {
        member.start(release);
        member.kill();
      }
    }
    Files.writeString(home.resolve(toString()).resolve(ANSWERED), cut.answered() + "\n");
  }

  private static Path archive(Build release) {
    return Build.ownFile("releases").resolve(release.commit()).resolve("torn.tar.xz");
  }

  /** Unpacks this folder into {@code home}, and returns how many commands were answered. */
  int unpack(Build release, Path home) throws IOException {
    Shell.run("tar", "-xJf", archive(release).toString(), "-C", home.toString(), "./" + this)
        .succeeds();
    return Integer.parseInt(Files.readString(home.resolve(toString()).resolve(ANSWERED)).strip());
  }

  List<ServiceMember> members(Path home, StoredPorts ports) throws IOException {
    return ServiceMember.cluster(home.resolve(toString()), ports.addresses(3));
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
