// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

/**
 * Which of a member's ports have TLS.
 *
 * @param clients for clients; null without TLS
 * @param areClientsToProveThemselves whether clients need certificates too
 * @param peers for other members, all of which prove who they are; null without TLS
 * @param isCommonNameUser whether the common name of a client's certificate authenticates a user
 */
public record TlsConfig(
    TlsFiles clients,
    boolean areClientsToProveThemselves,
    TlsFiles peers,
    boolean isCommonNameUser) {
  /** No TLS anywhere. */
  public static final TlsConfig NONE = new TlsConfig(null, false, null);

  /** With common names that authenticate users. */
  public TlsConfig(TlsFiles clients, boolean areClientsToProveThemselves, TlsFiles peers) {
    this(clients, areClientsToProveThemselves, peers, true);
  }

  /**
   * For calls of other members' client ports. They are members of the same cluster, so where
   * nothing is said of authorities for clients, those for members are believed.
   */
  public TlsFiles calls() {
    return clients == null || clients.authorities() != null || peers == null
        ? clients
        : new TlsFiles(clients.certificate(), clients.key(), peers.authorities());
  }
}
