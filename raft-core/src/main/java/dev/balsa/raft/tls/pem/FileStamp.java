// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls.pem;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Distinguishes versions of a file. Follows links, because a directory may be swapped whole. */
@NullMarked
public record FileStamp(@Nullable FileTime modified, long size, @Nullable Object file) {
  public static FileStamp of(Path path) {
    try {
      BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
      return new FileStamp(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
    } catch (IOException e) {
      // Reading the file reports the cause.
      return new FileStamp(null, 0, null);
    }
  }
}
