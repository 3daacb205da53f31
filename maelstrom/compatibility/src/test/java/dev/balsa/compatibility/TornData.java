// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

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
