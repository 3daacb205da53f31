// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls;

import org.jspecify.annotations.NullMarked;

/** A key manager that knows where its certificates come from. For any thread. */
@NullMarked
public interface CertificateSource {
  /** The certificate's file, or else its subject, for the log. */
  String name(boolean isForServer);

  /** Whether a replaced file still cannot be loaded. The source logs the cause itself. */
  boolean hasUnusableFile();
}
