// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tls.pem;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Reads certificates and keys as OpenSSL and its kin write them. */
@NullMarked
public final class PemFiles {
  private static final int MAX_BYTES = 4 << 20;

  private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,64})-----");

  /** The text between the BEGIN and END lines with this label. */
  public record Block(String label, String text) {
    public byte[] der(Path file) throws IOException {
      try {
        return Base64.getMimeDecoder().decode(text);
      } catch (IllegalArgumentException e) {
        throw new IOException("the " + label + " block in " + file + " is not valid Base64", e);
      }
    }
  }

  private PemFiles() {}

  /** The blocks of a file. Text around them, byte order marks and line endings are ignored. */
  public static List<Block> blocks(Path file, byte[] content) throws IOException {
    String text = new String(content, StandardCharsets.ISO_8859_1);
    List<Block> blocks = new ArrayList<>();
    Matcher begin = BEGIN.matcher(text);
    int from = 0;
    while (begin.find(from)) {
      String label = begin.group(1);
      int end = text.indexOf("-----END " + label + "-----", begin.end());
      // A file that is still being written must not pass for a shorter list.
      if (end < 0 || text.indexOf("-----", begin.end()) < end) {
        throw new IOException(file + " is truncated: its " + label + " block has no END line");
      }
      blocks.add(new Block(label, text.substring(begin.end(), end)));
      from = end;
    }
    return blocks;
  }

  /** All certificates of a file, in its order; at least one. Other blocks are skipped. */
  public static X509Certificate[] certificates(Path file) throws IOException {
    byte[] content = read(file);
    List<Block> blocks = blocks(file, content);
    List<Certificate> found = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      if (blocks.isEmpty()) {
        found.addAll(factory.generateCertificates(new ByteArrayInputStream(content)));
      }
      for (Block block : blocks) {
        if (block.label.endsWith("CERTIFICATE")) {
          found.add(factory.generateCertificate(new ByteArrayInputStream(block.der(file))));
        } else if (block.label.equals("PKCS7")) {
          found.addAll(factory.generateCertificates(new ByteArrayInputStream(block.der(file))));
        }
      }
    } catch (CertificateException e) {
      throw new IOException("cannot read the certificates in " + file + ": " + e.getMessage(), e);
    }
    if (found.isEmpty()) {
      throw new IOException("there is no certificate in " + file + "; it is to be a PEM file");
    }
    return found.toArray(X509Certificate[]::new);
  }

  /** The private key with its certificate chain, in whatever order the files have them. */
  public static Identity identity(Path certificates, Path file) throws IOException {
    X509Certificate[] all = certificates(certificates);
    List<Block> keys =
        blocks(file, read(file)).stream()
            .filter(each -> each.label.endsWith("PRIVATE KEY"))
            .toList();
    if (keys.isEmpty()) {
      throw new IOException("there is no private key in " + file + "; it is to be a PEM file");
    }
    GeneralSecurityException unreadable = null;
    boolean isReadable = false;
    for (Block key : keys) {
      if (key.label.startsWith("ENCRYPTED") || key.text.contains("Proc-Type:")) {
        throw new IOException(
            "the private key in "
                + file
                + " is encrypted; 'openssl pkey -in FILE -out NEW' decrypts it");
      }
      byte[] der = key.der(file);
      for (X509Certificate candidate : all) {
        PublicKey of = candidate.getPublicKey();
        try {
          byte[] pkcs8 = key.label.equals("PRIVATE KEY") ? der : wrap(der, of);
          PrivateKey found =
              KeyFactory.getInstance(of.getAlgorithm())
                  .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
          isReadable = true;
          if (belongTogether(found, of)) {
            return Identity.of(found, candidate, List.of(all));
          }
        } catch (GeneralSecurityException e) {
          unreadable = e;
        }
      }
    }
    if (isReadable) {
      throw new IOException(
          "the private key in " + file + " is not that of its certificate in " + certificates);
    }
    throw new IOException(
        "cannot read the private key in "
            + file
            + " as one for "
            + all[0].getPublicKey().getAlgorithm()
            + ", which its certificate is for; 'openssl pkey -in FILE -out NEW' may help",
        unreadable);
  }

  private static boolean belongTogether(PrivateKey key, PublicKey of)
      throws GeneralSecurityException {
    Signature signature =
        Signature.getInstance(
            switch (of.getAlgorithm()) {
              case "RSA" -> "SHA256withRSA";
              case "EC" -> "SHA256withECDSA";
              default -> of.getAlgorithm();
            });
    byte[] anything = {1, 2, 3};
    signature.initSign(key);
    signature.update(anything);
    byte[] signed = signature.sign();
    signature.initVerify(of);
    signature.update(anything);
    return signature.verify(signed);
  }

  private static byte[] read(Path file) throws IOException {
    long size = Files.size(file);
    if (size > MAX_BYTES) {
      throw new IOException(file + " is no PEM file: it has " + size + " bytes");
    }
    return Files.readAllBytes(file);
  }

  /**
   * Makes of a key in the form of its own algorithm (PKCS #1, SEC 1) one in the form for all, PKCS
   * #8, which names the algorithm: the public key does so in the same way (RFC 5208, RFC 5280).
   */
  private static byte[] wrap(byte[] key, PublicKey of) {
    byte[] encoded = of.getEncoded();
    int start = headerBytes(encoded, 0);
    int length = headerBytes(encoded, start) + contentBytes(encoded, start);
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    content.writeBytes(new byte[] {2, 1, 0}); // version 0
    content.write(encoded, start, length);
    content.writeBytes(element(4, key));
    return element(0x30, content.toByteArray());
  }

  /** An element in DER, of this type. */
  private static byte[] element(int type, byte[] content) {
    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(type);
    int lengthBytes = content.length < 0x80 ? 0 : content.length < 0x100 ? 1 : 2;
    if (lengthBytes > 0) {
      element.write(0x80 + lengthBytes);
    }
    if (lengthBytes == 2) {
      element.write(content.length >> 8);
    }
    element.write(content.length);
    element.writeBytes(content);
    return element.toByteArray();
  }

  private static int headerBytes(byte[] der, int at) {
    int length = der[at + 1] & 0xff;
    return length < 0x80 ? 2 : 2 + length - 0x80;
  }

  private static int contentBytes(byte[] der, int at) {
    int header = headerBytes(der, at);
    int length = header == 2 ? der[at + 1] : 0;
    for (int i = 2; i < header; i++) {
      length = (length << 8) | (der[at + i] & 0xff);
    }
    return length;
  }
}
