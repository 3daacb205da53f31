// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.auth;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.jose4j.keys.HmacKey;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The keys for JSON Web Tokens.
 *
 * @param signing null if tokens can only be verified
 */
@NullMarked
record JwtKeys(@Nullable Key signing, Key verifying) {
  private static final int MAX_BYTES = 1 << 20;
  private static final Pattern BLOCK =
      Pattern.compile("(?s)-----BEGIN ([A-Z0-9 ]+)-----.*?-----END \\1-----");

  /** Reads the keys for a signing method. An HMAC secret is the whole file, as in etcd. */
  static JwtKeys read(String method, @Nullable Path publicFile, @Nullable Path privateFile)
      throws IOException {
    if (method.startsWith("HS")) {
      byte[] secret = privateFile == null ? new byte[0] : bytes(privateFile);
      if (secret.length == 0) {
        throw new IOException(
            "missing key data: " + method + " needs a secret in the file of priv-key");
      }
      return new JwtKeys(new HmacKey(secret), new HmacKey(secret));
    }
    String type = method.equals("EdDSA") ? "Ed25519" : method.startsWith("ES") ? "EC" : "RSA";
    try {
      KeyFactory factory = KeyFactory.getInstance(type);
      PrivateKeyInfo secret = privateFile == null ? null : privateKey(privateFile);
      SubjectPublicKeyInfo known;
      if (publicFile != null) {
        known = publicKey(publicFile);
      } else if (secret != null) {
        known = publicKeyOf(secret);
      } else {
        throw new IOException("missing key data: give priv-key, pub-key or both");
      }
      return new JwtKeys(
          secret == null
              ? null
              : factory.generatePrivate(new PKCS8EncodedKeySpec(secret.getEncoded())),
          factory.generatePublic(new X509EncodedKeySpec(known.getEncoded())));
    } catch (GeneralSecurityException e) {
      throw new IOException(method + " needs " + type + " keys: " + e.getMessage(), e);
    }
  }

  private static PrivateKeyInfo privateKey(Path file) throws IOException {
    for (Object each : objects(file)) {
      if (each instanceof PEMKeyPair pair) {
        return pair.getPrivateKeyInfo();
      } else if (each instanceof PrivateKeyInfo key) {
        return key;
      } else if (each instanceof PEMEncryptedKeyPair
          || each instanceof PKCS8EncryptedPrivateKeyInfo) {
        throw new IOException(
            "the private key in "
                + file
                + " is encrypted; 'openssl pkey -in FILE -out NEW' decrypts it");
      }
    }
    throw new IOException("there is no private key (PEM) in " + file);
  }

  private static SubjectPublicKeyInfo publicKey(Path file) throws IOException {
    for (Object each : objects(file)) {
      if (each instanceof SubjectPublicKeyInfo key) {
        return key;
      } else if (each instanceof X509CertificateHolder certificate) {
        return certificate.getSubjectPublicKeyInfo();
      }
    }
    throw new IOException("there is no public key or certificate (PEM) in " + file);
  }

  private static SubjectPublicKeyInfo publicKeyOf(PrivateKeyInfo info) throws IOException {
    AsymmetricKeyParameter secret = PrivateKeyFactory.createKey(info);

    AsymmetricKeyParameter known =
        switch (secret) {
          case RSAPrivateCrtKeyParameters rsa ->
              new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
          case ECPrivateKeyParameters ec ->
              new ECPublicKeyParameters(
                  ec.getParameters().getG().multiply(ec.getD()), ec.getParameters());
          case Ed25519PrivateKeyParameters edwards -> edwards.generatePublicKey();
          default -> throw new IOException("priv-key is not an RSA, EC or Ed25519 key");
        };
    return SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(known);
  }

  /** Parses block by block, because the parser misses one that follows a byte order mark. */
  private static List<Object> objects(Path file) throws IOException {
    List<Object> objects = new ArrayList<>();
    Matcher block = BLOCK.matcher(new String(bytes(file), StandardCharsets.ISO_8859_1));
    while (block.find()) {
      try (PEMParser parser = new PEMParser(new StringReader(block.group()))) {
        objects.add(parser.readObject());
      } catch (IOException | IllegalStateException e) {
        throw new IOException("cannot read the " + block.group(1) + " block in " + file, e);
      }
    }
    return objects;
  }

  private static byte[] bytes(Path file) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + e, e);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IOException(file + " is no key: it has more than " + MAX_BYTES + " bytes");
    }
    return bytes;
  }
}
