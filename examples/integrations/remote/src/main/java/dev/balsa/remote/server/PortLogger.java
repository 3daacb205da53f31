// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import org.jspecify.annotations.NullMarked;

/** The one logger of the port, which operators set the level of. */
@NullMarked
final class PortLogger {
  static final String NAME = "dev.balsa.remote.RemoteServer";

  private PortLogger() {}
}
