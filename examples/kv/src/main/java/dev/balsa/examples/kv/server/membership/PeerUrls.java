// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.membership;

import dev.balsa.examples.kv.machine.KvError;
import dev.balsa.examples.kv.machine.RequestException;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.Transport;
import io.netty.util.NetUtil;
import java.util.Arrays;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's peer URLs, which its configuration carries as a note; the address under which the
 * others find it is the first one's.
 */
public final class PeerUrls {
  /** The Raft address of a sole member that advertises a wildcard, which no peer could dial. */
  public static final String WILDCARD_PLACEHOLDER = "wildcard-peer-url.invalid:1";

  private static final Logger LOG = LoggerFactory.getLogger(PeerUrls.class);

  /** Knows the syntax of peer addresses. Never started, so it has no threads or sockets. */
  private static final Transport SYNTAX = NettyTransport.builder().bind("127.0.0.1:0").build();

  private PeerUrls() {}

  /**
   * What a request names, normalized and sorted; refused unless it is at least one, and each {@code
   * http://HOST:PORT} or {@code https://HOST:PORT} with an address that peers can dial.
   */
  public static List<String> check(List<String> urls) throws RequestException {
    if (urls.isEmpty()) {
      throw new RequestException(KvError.BAD_MEMBER_URLS);
    }
    for (String text : urls) {
      boolean isWildcard = false;
      String problem;
      try {
        isWildcard = isWildcard(text);
        problem = problemOf(text);
      } catch (IllegalArgumentException e) {
        problem = e.getMessage();
      }
      if (problem != null) {
        // Clients recognize etcd's errors by their exact text, so the reason goes to the log.
        LOG.warn("refused a peer URL: {}", problem.replaceAll("\\p{Cntrl}", "?"));
        throw new RequestException(isWildcard ? KvError.INVALID_CHANGE : KvError.BAD_MEMBER_URLS);
      }
    }
    return normalized(urls).stream().sorted().toList();
  }

  /** Why no peer can be reached at this well-formed URL, with the remedy; null if one can. */
  public static String problemOf(String url) {
    Url parsed = Url.parse(url);
    // The log stores host:port, in its canonical spelling, and that is the file's name.
    if (parsed.socket() != null
        && !parsed.socket().matches("[a-z]([a-z0-9_.-]*[a-z0-9])?:[1-9]\\d*")) {
      return "name a peer's socket unix://NAME:NUMBER in lower case, a file in the working directory";
    }
    return SYNTAX.problemOf(parsed.hostAndPort());
  }

  /** Whether this well-formed URL names all addresses of a machine, in any spelling. */
  public static boolean isWildcard(String url) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(Url.parse(url).host());
    return address != null && Arrays.equals(address, new byte[address.length]);
  }

  /** Each URL once and in its canonical spelling; text that is no peer URL stays as it is. */
  public static List<String> normalized(List<String> urls) {
    return urls.stream().map(PeerUrls::normalized).distinct().toList();
  }

  private static String normalized(String text) {
    try {
      Url url = Url.parse(text);
      return url.scheme() + "://" + SYNTAX.normalize(url.hostAndPort());
    } catch (IllegalArgumentException e) {
      return text;
    }
  }

  /** Whether two {@code host:port} addresses are one, however they are spelled. */
  public static boolean isSameAddress(String one, String other) {
    return one.equals(other) || SYNTAX.isSameEndpoint(one, other);
  }

  /** The first of these URLs whose address is also that of one of the others; null if none. */
  public static String firstShared(List<String> urls, List<String> others) {
    for (String url : urls) {
      for (String other : others) {
        if (isSameAddress(Url.parse(url).hostAndPort(), Url.parse(other).hostAndPort())) {
          return url;
        }
      }
    }
    return null;
  }

  static List<String> of(Member member) {
    return Members.noteOf(member).lines().toList();
  }

  public static String address(List<String> urls) {
    return Url.parse(urls.get(0)).hostAndPort();
  }

  /** A member of this id, as a configuration describes it. */
  static Member member(long id, List<String> urls) {
    return Members.none().and(id, address(urls), note(urls)).membership().member(id);
  }

  public static String note(List<String> urls) {
    return String.join("\n", urls);
  }
}
