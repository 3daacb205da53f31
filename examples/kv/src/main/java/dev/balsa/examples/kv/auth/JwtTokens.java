// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jose4j.json.JsonUtil;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.lang.HashUtil;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * JSON Web Tokens with etcd's claims: {@code username}, {@code revision} and {@code exp}.
 *
 * <p><b>Threads.</b> Safe for use by any thread.
 */
@NullMarked
public final class JwtTokens {
  private static final List<String> METHODS =
      List.of(
          "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "HS256",
          "HS384", "HS512", "EdDSA");

  /** The header is parsed before the signature is checked; the claims only after it. */
  private static final int MAX_HEADER_LENGTH = 4_096;

  /** A longer token is cached by its hash. */
  private static final int MAX_KEY_LENGTH = 4_096;

  private static final int MAX_CACHED = 4_096;

  /** More auth changes than a member plausibly lags by. */
  private static final long MAX_REVISION_LAG = 100_000;

  /**
   * What a token with a valid signature says. Times are in seconds of the epoch, both inclusive.
   *
   * @param revision that of the {@link Accounts} when the token was issued
   */
  public record Claims(String user, long revision, long notBefore, long expires) {
    /**
     * Whether a member at this auth revision should catch up first. An outside issuer's huge
     * revision is never reached, so each of its calls would wait for a quorum.
     */
    public boolean isAheadOf(long applied) {
      return revision > applied && revision - applied <= MAX_REVISION_LAG;
    }

    /** Whether the token is valid at this time. */
    public boolean isValidAt(long millis) {
      return notBefore <= millis / 1_000 && millis / 1_000 <= expires;
    }
  }

  private final String method;
  private final JwtKeys keys;
  private final Duration ttl;

  /**
   * Every call carries its token, and a signature takes milliseconds of an event loop to verify.
   */
  private final Map<Object, Claims> verified =
      Collections.synchronizedMap(
          new LinkedHashMap<>(16, 0.75f, true) {
            private static final long serialVersionUID = 1;

            @Override
            protected boolean removeEldestEntry(Map.Entry<Object, Claims> eldest) {
              return size() > MAX_CACHED;
            }
          });

  private JwtTokens(String method, JwtKeys keys, Duration ttl) {
    this.method = method;
    this.keys = keys;
    this.ttl = ttl;
  }

  /**
   * Reads the keys. With only a public key, tokens are verified but not issued.
   *
   * @throws IOException if the method is unknown, or the keys do not fit it or each other
   */
  public static JwtTokens open(
      String method, @Nullable Path publicKey, @Nullable Path privateKey, Duration ttl)
      throws IOException {
    if (!METHODS.contains(method)) {
      throw new IOException(
          "invalid auth signature method '" + method + "'; sign-method is one of " + METHODS);
    }
    JwtTokens tokens = new JwtTokens(method, JwtKeys.read(method, publicKey, privateKey), ttl);
    try {
      tokens.signature().getAlgorithm().validateVerificationKey(tokens.keys.verifying());
      if (tokens.canSign()
          && tokens.verify(tokens.sign(Map.of("username", "", "revision", 0))) == null) {
        throw new IOException(
            "public and private keys don't match: " + publicKey + ", " + privateKey);
      }
    } catch (JoseException e) {
      throw new IOException("the key does not fit " + method + ": " + e.getMessage(), e);
    }
    return tokens;
  }

  /** Whether there is a private key or a secret. */
  public boolean canSign() {
    return keys.signing() != null;
  }

  /** Issues a token. Requires {@link #canSign}. */
  public String sign(String user, long revision, long nowMillis) {
    long expires = (nowMillis + ttl.toMillis()) / 1_000;
    try {
      return sign(Map.of("username", user, "revision", revision, "exp", expires));
    } catch (JoseException e) {
      throw new IllegalStateException("the key signed a token at startup, and now does not", e);
    }
  }

  private String sign(Map<String, Object> claims) throws JoseException {
    JsonWebSignature signature = signature();
    signature.setHeader("typ", "JWT");
    signature.setPayload(JsonUtil.toJson(claims));
    signature.setKey(keys.signing());
    return signature.getCompactSerialization();
  }

  /** The claims, even of an expired token; null if it is malformed or its signature is wrong. */
  public @Nullable Claims verify(String token) {
    if (token.indexOf('.') > MAX_HEADER_LENGTH) {
      return null;
    }
    Object key = token.length() > MAX_KEY_LENGTH ? hashOf(token) : token;
    Claims claims = verified.get(key);
    if (claims == null) {
      claims = parse(token);
      if (claims != null) {
        verified.put(key, claims);
      }
    }
    return claims;
  }

  /** Not a string, so that no client can present it as a token. */
  private static ByteBuffer hashOf(String token) {
    return ByteBuffer.wrap(
        HashUtil.getMessageDigest("SHA-256").digest(token.getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * An outside issuer cannot know the auth revision and may state 2^64 - 1, which must not wrap.
   */
  private static long saturated(Number claim) {
    return (long) claim.doubleValue();
  }

  private @Nullable Claims parse(String token) {
    try {
      JsonWebSignature signature = signature();
      signature.setCompactSerialization(token);
      signature.setKey(keys.verifying());
      if (!signature.verifySignature()) {
        return null;
      }
      Map<String, Object> claims = JsonUtil.parseJson(signature.getPayload());
      if (claims.get("username") instanceof String user
          && claims.get("revision") instanceof Number revision
          && claims.getOrDefault("nbf", 0) instanceof Number notBefore
          && claims.getOrDefault("exp", Long.MAX_VALUE) instanceof Number expires) {
        return new Claims(user, saturated(revision), saturated(notBefore), saturated(expires));
      }
      return null;
    } catch (JoseException | RuntimeException e) {
      // The library casts header fields, so a malformed token may also fail unchecked.
      return null;
    }
  }

  private JsonWebSignature signature() {
    JsonWebSignature signature = new JsonWebSignature();
    signature.setAlgorithmHeaderValue(method);
    // A token must not choose its algorithm: "none", or HMAC keyed with the public key, is
    // forgeable.
    signature.setAlgorithmConstraints(
        new AlgorithmConstraints(AlgorithmConstraints.ConstraintType.PERMIT, method));
    return signature;
  }
}
