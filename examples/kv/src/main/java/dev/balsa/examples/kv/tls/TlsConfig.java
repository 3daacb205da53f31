// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.tls;

/**
 * Which of a member's ports have TLS.
 *
 * @param clients for clients; null without TLS
 * @param areClientsToProveThemselves whether clients need certificates too
 * @param peers for other members, all of which prove who they are; null without TLS
 * @param isCommonNameUser whether the common name of a client's certificate authenticates a user
 * @param isClientCertAuth whether {@code --client-cert-auth} is true, not merely implied by a CA
 * @param protocols the versions and cipher suites for clients
 */
public record TlsConfig(
    TlsFiles clients,
    boolean areClientsToProveThemselves,
    TlsFiles peers,
    boolean isCommonNameUser,
    boolean isClientCertAuth,
    TlsProtocols protocols) {
  /** No TLS anywhere. */
  public static final TlsConfig NONE = new TlsConfig(null, false, null);

  /** With the default versions and cipher suites. */
  public TlsConfig(
      TlsFiles clients,
      boolean areClientsToProveThemselves,
      TlsFiles peers,
      boolean isCommonNameUser) {
    this(
        clients,
        areClientsToProveThemselves,
        peers,
        isCommonNameUser,
        false,
        TlsProtocols.DEFAULTS);
  }

  /** With common names that authenticate users. */
  public TlsConfig(TlsFiles clients, boolean areClientsToProveThemselves, TlsFiles peers) {
    this(clients, areClientsToProveThemselves, peers, true);
  }
}
