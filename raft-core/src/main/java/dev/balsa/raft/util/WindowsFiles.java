// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryFlag;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.DosFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The Windows side of {@link DataFiles}: access control lists (ACLs), and read-only files. */
@NullMarked
final class WindowsFiles {

  /**
   * The security identifiers (SIDs) of SYSTEM and Administrators, which can take over any file
   * anyway, and of CREATOR OWNER and OWNER RIGHTS, which stand for the owner.
   */
  private static final List<String> TRUSTED =
      List.of("S-1-5-18", "S-1-5-32-544", "S-1-3-0", "S-1-3-4");

  /** The administrators own what an elevated process creates; its user needs access later too. */
  private static final Optional<UserPrincipal> USER = currentUser();

  private WindowsFiles() {}

  private static Optional<UserPrincipal> currentUser() {
    String name = System.getenv("USERDOMAIN") + "\\" + System.getProperty("user.name");
    try {
      return Optional.of(
          FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName(name));
    } catch (IOException e) {
      // A service account may have no such name. It has access as the owner.
      return Optional.empty();
    }
  }

  private static List<UserPrincipal> owners(AclFileAttributeView view) throws IOException {
    return Stream.concat(Stream.of(view.getOwner()), USER.stream()).distinct().toList();
  }

  /** Replaces the inherited ACL. A directory passes the new one on to what is created in it. */
  static void restrictToOwner(Path path) throws IOException {
    AclFileAttributeView view = Files.getFileAttributeView(path, AclFileAttributeView.class);
    if (view == null) {
      return;
    }
    AclEntry.Builder entry =
        AclEntry.newBuilder()
            .setType(AclEntryType.ALLOW)
            .setPermissions(AclEntryPermission.values())
            .setFlags(
                Files.isDirectory(path)
                    ? Set.of(AclEntryFlag.FILE_INHERIT, AclEntryFlag.DIRECTORY_INHERIT)
                    : Set.of());
    view.setAcl(owners(view).stream().map(owner -> entry.setPrincipal(owner).build()).toList());
  }

  static boolean isPrivate(Path path) throws IOException {
    AclFileAttributeView view = Files.getFileAttributeView(path, AclFileAttributeView.class);
    if (view == null) {
      return false;
    }
    List<UserPrincipal> owners = owners(view);
    List<AclEntry> acl = view.getAcl();
    // The JDK returns no entries for a file without an ACL, which is open to every user.
    return !acl.isEmpty()
        && acl.stream()
            .filter(entry -> entry.type() == AclEntryType.ALLOW)
            .map(AclEntry::principal)
            .allMatch(user -> owners.contains(user) || isTrusted(user));
  }

  /**
   * Account names are localized, and the JDK exposes a SID only as the principal's hash code. If
   * that changes, the result is a needless warning.
   */
  static boolean isTrusted(UserPrincipal user) {
    return TRUSTED.stream().anyMatch(sid -> sid.hashCode() == user.hashCode());
  }

  /** Returns whether the file was read-only. */
  static boolean clearReadOnly(Path path) throws IOException {
    DosFileAttributeView view =
        Files.getFileAttributeView(path, DosFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    if (view != null && view.readAttributes().isReadOnly()) {
      view.setReadOnly(false);
      return true;
    }
    return false;
  }
}
