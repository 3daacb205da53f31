// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.tls.pem.UnderscoreHostCheck;
import dev.balsa.raft.util.HostNames;
import dev.balsa.remote.proto.AdminGrpc;
import dev.balsa.remote.proto.AdminGrpc.AdminFutureStub;
import dev.balsa.remote.proto.BackupsGrpc;
import dev.balsa.remote.proto.BackupsGrpc.BackupsBlockingV2Stub;
import dev.balsa.remote.proto.DataGrpc;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options that say how to connect, and the connections. */
@NullMarked
final class Endpoints {
  /** The remote port of a server that runs with {@code --dev}. */
  private static final String DEV_PORT = "127.0.0.1:7201";

  private static final long REDIAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Pattern ADDRESS =
      Pattern.compile("(?i)(?:https?://|grpc://)?(?:\\[([0-9a-f:.]+)]|([\\w.-]+)):(\\d{1,5})/?");

  @Option(
      names = {"-e", "--endpoints", "--endpoint"},
      split = ",",
      preprocessor = Syntax.Items.class,
      paramLabel = "HOST:PORT",
      scope = ScopeType.INHERIT,
      description =
          "Remote ports of one or more hosts; the others are discovered. For call, query and sql, "
              + DEV_PORT
              + " by default.")
  private List<String> seeds = new ArrayList<>();

  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "The servers' CA certificates, as PEM.")
  private @Nullable Path authorities;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "The client certificate, as PEM.")
  private @Nullable Path certificate;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "Its private key, as PEM.")
  private @Nullable Path key;

  @Option(
      names = "--plaintext",
      scope = ScopeType.INHERIT,
      description = "Allow addresses beyond loopback without TLS.")
  private boolean isPlaintext;

  private record Dial(ManagedChannel channel, int number, long startNanos) {}

  private final Map<String, Dial> dials = new HashMap<>();

  List<String> seeds() {
    if (seeds.isEmpty()) {
      throw new IllegalArgumentException(
          "--endpoints is missing; name a host's remote port as HOST:PORT");
    }
    return seeds;
  }

  void defaultToDevPort() {
    seeds = seedsOrDevPort();
  }

  List<String> seedsOrDevPort() {
    return seeds.isEmpty() ? List.of(DEV_PORT) : seeds;
  }

  /** These options, as a POSIX shell reads them. */
  String options() {
    return "--endpoints "
        + quote(String.join(",", seeds))
        + (authorities == null ? "" : " --cacert " + quote(authorities.toString()))
        + (certificate == null ? "" : " --cert " + quote(certificate.toString()))
        + (key == null ? "" : " --key " + quote(key.toString()))
        + (isPlaintext ? " --plaintext" : "");
  }

  static String quote(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /** Throws {@link IllegalArgumentException} if the options do not allow this address. */
  AdminFutureStub stub(String address) {
    return AdminGrpc.newFutureStub(channel(address));
  }

  DataGrpc.DataBlockingStub data(String address) {
    return DataGrpc.newBlockingStub(channel(address));
  }

  BackupsBlockingV2Stub backups(String address) {
    return BackupsGrpc.newBlockingV2Stub(channel(address));
  }

  /** Replaces a channel that is not connected: it would keep dialing a restarted pod's old IP. */
  private ManagedChannel channel(String address) {
    Dial dial = dials.get(address);
    if (dial == null) {
      dial = new Dial(connect(address, 0), 0, System.nanoTime());
    } else if (dial.channel().getState(false) != ConnectivityState.READY
        && System.nanoTime() - dial.startNanos() > REDIAL_NANOS) {
      dial.channel().shutdown(); // calls in flight continue
      dial = new Dial(connect(address, dial.number() + 1), dial.number() + 1, System.nanoTime());
    }
    dials.put(address, dial);
    return dial.channel();
  }

  /** A redial avoids the JVM's DNS cache, and takes the name's addresses in turn. */
  private static NettyChannelBuilder dial(String host, int port, int redials) {
    if (host.contains("_")) {
      return UnderscoreResolver.channelTo(host, port, redials);
    }
    try {
      if (redials > 0) {
        List<InetAddress> found = HostNames.system(System::nanoTime).resolve(host);
        return NettyChannelBuilder.forAddress(
                new InetSocketAddress(found.get(redials % found.size()), port))
            .overrideAuthority(NetUtil.toSocketAddressString(host, port));
      }
    } catch (UnknownHostException e) {
      // gRPC's resolver reports this to the caller.
    }
    return NettyChannelBuilder.forAddress(host, port);
  }

  private ManagedChannel connect(String address, int redials) {
    Matcher parts = ADDRESS.matcher(address);
    if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65_535) {
      throw new IllegalArgumentException(
          "an endpoint must be HOST:PORT with a port up to 65535, but is '" + address + "'");
    }
    if (address.regionMatches(true, 0, "https:", 0, 6)
        && address.contains("//")
        && authorities == null) {
      throw new IllegalArgumentException(
          address + " asks for TLS; pass --cacert, --cert and --key");
    }
    String host = parts.group(1) != null ? parts.group(1) : parts.group(2);
    return secure(dial(host, Integer.parseInt(parts.group(3)), redials), host)
        .disableRetry()
        .proxyDetector(any -> null)
        .keepAliveTime(20, TimeUnit.SECONDS)
        .maxInboundMessageSize(256 << 20)
        .build();
  }

  private NettyChannelBuilder secure(NettyChannelBuilder channel, String host) {
    if (authorities == null && certificate == null && key == null) {
      InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
      if (!isPlaintext
          && !(literal != null
              ? literal.isLoopbackAddress()
              : host.equalsIgnoreCase("localhost"))) {
        throw new IllegalArgumentException(
            host + " is not a loopback address; pass --cacert, --cert and --key, or --plaintext");
      }
      return channel.usePlaintext();
    }
    if (authorities == null || certificate == null || key == null || isPlaintext) {
      throw new IllegalArgumentException(
          "TLS needs all of --cacert, --cert and --key, and no --plaintext");
    }
    try {
      Certificates tls = Certificates.of(certificate, key, authorities);
      return channel.sslContext(
          withoutResumption(
              GrpcSslContexts.forClient()
                  .keyManager(tls.keyManager())
                  .trustManager(UnderscoreHostCheck.forHost(host, tls.trustManager()))
                  .build()));
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot use --cacert, --cert and --key: " + e, e);
    }
  }

  /**
   * Invalidates the cached sessions before each connection. A resumed handshake skips the trust
   * manager, so the server's certificate would outlive its expiry and the removal of its CA.
   */
  private static SslContext withoutResumption(SslContext context) {
    return new DelegatingSslContext(context) {
      @Override
      protected void initEngine(SSLEngine engine) {
        SSLSessionContext sessions = context.sessionContext();
        Collections.list(sessions.getIds()).stream()
            .map(sessions::getSession)
            .filter(Objects::nonNull)
            .forEach(SSLSession::invalidate);
      }
    };
  }

  void close() {
    dials.values().forEach(dial -> dial.channel().shutdownNow());
  }
}
