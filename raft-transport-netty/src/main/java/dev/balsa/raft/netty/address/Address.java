// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.address;

import dev.balsa.raft.netty.support.LimitedLog;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Set;

/**
 * A host and a port, as written: not resolved, because names may point elsewhere tomorrow.
 *
 * @param host a name, an IPv4 or an IPv6 address, the latter without its brackets
 * @param port 0 to 65535
 */
public record Address(String host, int port) {
  private static final Set<String> LOCALHOST_ADDRESSES = Set.of("127.0.0.1", "::1");

  /**
   * Reads {@code host:port} or {@code [IPv6]:port}, ignoring white space around either part. Takes
   * any host, because addresses in the log must stay usable; see {@link #problemOfPeer}.
   *
   * @throws IllegalArgumentException saying what is wrong
   */
  public static Address parse(String text) {
    if (text.contains("://")) {
      throw invalid(text, "write host:port, without a URL scheme or path");
    }
    int colon = text.lastIndexOf(':');
    String host = (colon < 0 ? text : text.substring(0, colon)).strip();
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    if (bracketed) {
      host = host.substring(1, host.length() - 1).strip();
    }
    if (colon < 0 || host.isEmpty() || bracketed != host.contains(":")) {
      throw invalid(text, "write host:port, or [IPv6]:port");
    }
    return new Address(host, port(text, text.substring(colon + 1).strip()));
  }

  /** As {@link #parse}, and the host must be a name or an IP address. */
  public static Address parseStrictly(String text) {
    Address address = parse(text);
    String problem = Hosts.problemOf(address.host);
    if (problem != null) {
      throw invalid(text, problem);
    }
    return address;
  }

  private static IllegalArgumentException invalid(String text, String remedy) {
    return new IllegalArgumentException(
        "not an address: '" + LimitedLog.printable(text) + "'; " + remedy);
  }

  private static int port(String text, String digits) {
    if (digits.matches("0*[0-9]{1,5}")) {
      int port = Integer.parseInt(digits);
      if (port <= 0xffff) {
        return port;
      }
    }
    throw new IllegalArgumentException(
        "not a port in address '"
            + LimitedLog.printable(text)
            + "'; end it with a number from 1 to 65535 (or 0, to bind to any free port)");
  }

  /** Whether the host is an IP address, which needs no look-up. */
  public boolean isLiteral() {
    return NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
  }

  /** Why no peer can be reached at this address, for people; null if one may be. */
  public static String problemOfPeer(String text) {
    Address address;
    try {
      address = parseStrictly(text);
    } catch (IllegalArgumentException e) {
      return e.getMessage();
    }
    if (Hosts.isMalformedIpv4(address.host)) {
      return invalid(text, "write an IPv4 address as four numbers from 0 to 255").getMessage();
    }
    InetAddress literal = Hosts.literal(address.host);
    String unreachable = "nobody else finds a member at " + address + "; ";
    // To listen on a wildcard makes sense; to dial it finds a listener on the caller's own machine.
    if (literal != null && literal.isAnyLocalAddress()) {
      return unreachable
          + "name the address that others reach it at; the transport may bind to this one";
    }
    if (literal != null
        && (literal.isMulticastAddress() || literal.getHostAddress().equals("255.255.255.255"))) {
      return unreachable + "it is a multicast or broadcast address; name the member's own address";
    }
    return address.port == 0
        ? unreachable + "port 0 cannot be dialled; name the port that it listens on, 1 to 65535"
        : null;
  }

  /** The same address in its one spelling. */
  public Address canonical() {
    return new Address(Hosts.canonical(host), port);
  }

  /** Whether both are one endpoint, as far as is known without a look-up. */
  public boolean isSameEndpoint(Address other) {
    String one = Hosts.canonical(host);
    String another = Hosts.canonical(other.host);
    return port == other.port
        && (one.equals(another)
            || one.equals("localhost") && LOCALHOST_ADDRESSES.contains(another)
            || another.equals("localhost") && LOCALHOST_ADDRESSES.contains(one));
  }

  /** Whether a listener on this address may be what is reached at {@code dialed}. */
  public boolean accepts(Address dialed) {
    InetAddress literal = Hosts.literal(host);
    return literal != null && literal.isAnyLocalAddress()
        ? port == dialed.port
        : isSameEndpoint(dialed);
  }

  /** Whether nobody but this machine reaches it. */
  public boolean isLoopback() {
    InetAddress literal = Hosts.literal(host);
    return literal == null
        ? Hosts.canonical(host).equals("localhost")
        : literal.isLoopbackAddress();
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
