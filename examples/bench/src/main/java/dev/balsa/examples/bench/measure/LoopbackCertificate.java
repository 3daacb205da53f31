// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.measure;

import dev.balsa.examples.kv.launcher.Processes;
import dev.balsa.raft.netty.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A throwaway, self-signed certificate for members or clients, from the JDK's keytool. */
@NullMarked
public final class LoopbackCertificate {
  private static final String NAME = "loopback";

  private LoopbackCertificate() {}

  /** Writes {@code tls.crt} and {@code tls.key}. */
  public static void create(Path directory) throws IOException, InterruptedException {
    Path store = directory.resolve("tls.p12");
    Path log = directory.resolve("keytool.log");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-groupname", "secp256r1"));
    command.addAll(List.of("-alias", NAME, "-dname", "CN=bench", "-ext", "san=ip:127.0.0.1"));
    command.addAll(List.of("-keystore", store.toString(), "-storepass", NAME));
    Process keytool =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    if (keytool.waitFor() != 0) {
      throw new BenchException("keytool failed: " + Processes.tail(log, 5));
    }
    try {
      KeyStore keys = KeyStore.getInstance(store.toFile(), NAME.toCharArray());
      writePem(directory.resolve("tls.crt"), "CERTIFICATE", keys.getCertificate(NAME).getEncoded());
      writePem(
          directory.resolve("tls.key"),
          "PRIVATE KEY",
          keys.getKey(NAME, NAME.toCharArray()).getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot read " + store, e);
    }
  }

  public static Certificates load(Path directory) throws IOException {
    Path certificate = directory.resolve("tls.crt");
    return Certificates.of(certificate, directory.resolve("tls.key"), certificate);
  }

  /** Writes the certificates of both ports, which must differ, into two new subdirectories. */
  public static void createForBothPorts(Path directory) throws IOException, InterruptedException {
    create(Files.createDirectories(directory.resolve("peer-tls")));
    create(Files.createDirectories(directory.resolve("remote-tls")));
  }

  public static Certificates ofPeerPort(Path directory) throws IOException {
    return load(directory.resolve("peer-tls"));
  }

  /** For the remote port and its clients. */
  public static Certificates ofRemotePort(Path directory) throws IOException {
    return load(directory.resolve("remote-tls"));
  }

  private static void writePem(Path file, String type, byte[] content) throws IOException {
    String text = Base64.getMimeEncoder().encodeToString(content);
    Files.write(file, List.of("-----BEGIN " + type + "-----", text, "-----END " + type + "-----"));
  }
}
