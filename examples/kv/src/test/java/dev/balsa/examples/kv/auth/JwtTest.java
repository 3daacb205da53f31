// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.AuthEnableRequest;
import dev.balsa.examples.kv.proto.AuthGrpc;
import dev.balsa.examples.kv.proto.AuthRoleAddRequest;
import dev.balsa.examples.kv.proto.AuthUserAddRequest;
import dev.balsa.examples.kv.proto.AuthUserChangePasswordRequest;
import dev.balsa.examples.kv.proto.AuthUserGrantRoleRequest;
import dev.balsa.examples.kv.proto.AuthenticateRequest;
import dev.balsa.examples.kv.proto.KVGrpc;
import dev.balsa.examples.kv.proto.RangeRequest;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.request.Callers;
import dev.balsa.examples.kv.tls.Members;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.Base64;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.keys.HmacKey;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParameterException;

@Tag("slow")
class JwtTest {
  private static final Duration TTL = Duration.ofMinutes(5);

  @TempDir private Path home;

  /** Writes NAME.key and NAME.pub. */
  private void keys(String name, String type, int bits) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
    generator.initialize(bits);
    KeyPair pair = generator.generateKeyPair();
    write(name + ".key", "PRIVATE KEY", pair.getPrivate().getEncoded());
    write(name + ".pub", "PUBLIC KEY", pair.getPublic().getEncoded());
  }

  private void write(String name, String label, byte[] der) throws IOException {
    Files.writeString(
        home.resolve(name),
        "\uFEFF-----BEGIN "
            + label
            + "-----\r\n"
            + Base64.getMimeEncoder().encodeToString(der)
            + "\r\n-----END "
            + label
            + "-----\r\n");
  }

  private JwtTokens open(String method, String publicKey, String privateKey) throws IOException {
    return JwtTokens.open(
        method,
        publicKey == null ? null : home.resolve(publicKey),
        privateKey == null ? null : home.resolve(privateKey),
        TTL);
  }

  private static String base64(String text) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(UTF_8));
  }

  @ParameterizedTest
  @CsvSource({
    "RS256, RSA, 2048",
    "PS384, RSA, 2048",
    "ES256, EC, 256",
    "ES512, EC, 521",
    "EdDSA, Ed25519, 255"
  })
  void thePublicKeyVerifiesWhatThePrivateKeySigns(String method, String type, int bits)
      throws Exception {
    keys("a", type, bits);
    String token = open(method, null, "a.key").sign("zoë", 7, 1_000_000);

    JwtTokens verifier = open(method, "a.pub", null);
    assertThat(verifier.canSign()).isFalse();
    JwtTokens.Claims claims = verifier.verify(token);
    assertThat(claims).isEqualTo(new JwtTokens.Claims("zoë", 7, 0, 1_300));
    assertThat(claims.isValidAt(1_300_999)).isTrue();
    assertThat(claims.isValidAt(1_301_000)).isFalse();
    String forged =
        token.replaceFirst(
            "\\..*\\.", "." + base64("{\"username\":\"root\",\"revision\":7}") + ".");
    assertThat(verifier.verify(forged)).isNull();
  }

  @ParameterizedTest
  @CsvSource({"9223372036854775808, 0", "18446744073709551615, 0", "1e30, 9000"})
  void anOutsideIssuerMayStateHugeNumbersAndLongClaims(String number, int padding)
      throws Exception {
    Path secret = Files.writeString(home.resolve("secret"), "s".repeat(32));
    JsonWebSignature issued = new JsonWebSignature();
    issued.setAlgorithmHeaderValue("HS256");
    issued.setKey(new HmacKey(Files.readAllBytes(secret)));
    issued.setPayload(
        "{\"username\":\"u\",\"revision\":%s,\"exp\":%s,\"groups\":\"%s\"}"
            .formatted(number, number, "g".repeat(padding)));
    String token = issued.getCompactSerialization();
    JwtTokens tokens = open("HS256", null, "secret");
    assertThat(tokens.verify(token))
        .isEqualTo(new JwtTokens.Claims("u", Long.MAX_VALUE, 0, Long.MAX_VALUE));
    assertThat(tokens.verify(token + "AAAA")).isNull();
  }

  @ParameterizedTest
  @CsvSource({"7, false", "8, true", "100007, true", "999999, false", "9223372036854775807, false"})
  void onlyAReachableRevisionIsWaitedFor(long revision, boolean waits) {
    assertThat(new JwtTokens.Claims("u", revision, 0, 0).isAheadOf(7)).isEqualTo(waits);
  }

  @Test
  void aTokenCannotChooseItsAlgorithm() throws Exception {
    keys("a", "RSA", 2048);
    JwtTokens tokens = open("RS256", "a.pub", "a.key");
    assertThat(tokens.verify(open("RS512", null, "a.key").sign("root", 1, 0))).isNull();
    assertThat(tokens.verify(open("HS256", null, "a.pub").sign("root", 1, 0))).isNull();
    String claims = "." + base64("{\"username\":\"root\",\"revision\":7}") + ".";
    for (String header : new String[] {"{\"alg\":\"none\"}", "{\"alg\":1}", "[]", ""}) {
      assertThat(tokens.verify(base64(header) + claims)).isNull();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --auth-token=other|expected simple or jwt
          --auth-token=jwt,priv-key=@a.key|invalid auth signature method
          --auth-token=jwt,sign-method=none|invalid auth signature method
          --auth-token=jwt,sign-method=ES256|missing key data
          --auth-token=jwt,sign-method=ES256,tll=1s|invalid auth options: 'tll=1s'
          --auth-token=jwt,sign-method=ES256,priv-key=@a.key,pub-key=@b.pub|keys don't match
          --auth-token=jwt,sign-method=ES384,priv-key=@a.key|does not fit ES384
          --auth-token=jwt,sign-method=RS256,priv-key=@a.key|RS256 needs RSA keys
          --auth-token=jwt,sign-method=ES256,priv-key=@a.pub|there is no private key
          --bcrypt-cost=3|from 4 to 31
          """)
  void unusableOptionsAreRefused(String flag, String message) throws Exception {
    keys("a", "EC", 256);
    keys("b", "EC", 256);
    assertThatThrownBy(() -> Members.configure(flag.replace("@", home + "/")))
        .isInstanceOf(ParameterException.class)
        .hasMessageContaining(message);
  }

  @Test
  void changesOfUsersAndRolesInvalidateTokens() throws Exception {
    Files.writeString(home.resolve("secret"), "s".repeat(32));
    try (KvMember member =
        Members.start(
            home.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:0",
            "--listen-peer-urls=http://127.0.0.1:0",
            "--bcrypt-cost=4",
            "--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + home.resolve("secret"))) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", member.clientPort()).usePlaintext().build();
      try {
        checkInvalidation(channel);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private void checkInvalidation(Channel channel) throws IOException {
    var auth = AuthGrpc.newBlockingStub(channel);
    auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setName("root").setPassword("p").build();
    String token = auth.authenticate(login).getToken();
    read(channel, token);
    JwtTokens issuer = open("HS256", null, "secret");
    String expired = issuer.sign("root", issuer.verify(token).revision(), 0);
    assertThatThrownBy(() -> read(channel, expired)).hasMessageEndingWith("invalid auth token");

    var admin = AuthGrpc.newBlockingStub(with(channel, token));
    admin.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
    assertThatThrownBy(() -> read(channel, token))
        .hasMessage("INVALID_ARGUMENT: etcdserver: revision of auth store is old");
    read(channel, auth.authenticate(login).getToken());

    admin.userChangePassword(
        AuthUserChangePasswordRequest.newBuilder().setName("root").setPassword("q").build());
    assertThatThrownBy(() -> admin.roleAdd(AuthRoleAddRequest.newBuilder().setName("s").build()))
        .hasMessageEndingWith("invalid auth token");
  }

  private static void read(Channel channel, String token) {
    KVGrpc.newBlockingStub(with(channel, token))
        .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
  }

  private static Channel with(Channel channel, String token) {
    Metadata headers = new Metadata();
    headers.put(Callers.TOKEN, token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }
}
