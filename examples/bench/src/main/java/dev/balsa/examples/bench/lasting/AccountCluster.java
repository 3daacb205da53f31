// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.lasting;

import dev.balsa.examples.bench.measure.LoopbackCertificate;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Three server processes, with mutual TLS on both ports as on the deployment page. */
@NullMarked
final class AccountCluster implements AutoCloseable {
  private static final int SIZE = 3;

  private final Path directory;
  private final Path memberTls;
  private final Path clientTls;
  private final List<MemberJvm> members = new ArrayList<>();
  private final List<String> addresses = new ArrayList<>();

  AccountCluster(Path directory) {
    this.directory = directory;
    memberTls = directory.resolve("member-tls");
    clientTls = directory.resolve("client-tls");
  }

  void start(List<String> furtherSettings) throws IOException, InterruptedException {
    LoopbackCertificate.create(Files.createDirectory(memberTls));
    LoopbackCertificate.create(Files.createDirectory(clientTls));
    String founders = String.join(",", MemberJvm.reserveAddresses(SIZE));
    for (int id = 1; id <= SIZE; id++) {
      String address = "127.0.0.1:" + Ports.reserve(1);
      addresses.add(address);
      List<String> settings = new ArrayList<>(furtherSettings);
      settings.addAll(List.of("--members=" + founders, "--remote.bind=" + address));
      settings.addAll(tlsSettings("peer", memberTls));
      settings.addAll(tlsSettings("remote", clientTls));
      members.add(new MemberJvm(AccountMember.class, id, directory, List.of(), settings));
    }
    for (MemberJvm member : members) {
      Questions.await("the members to be ready", () -> member.ask("is-ready") == 1);
    }
  }

  private List<String> tlsSettings(String port, Path trusted) {
    return List.of(
        "--" + port + ".cert-file=" + memberTls.resolve("tls.crt"),
        "--" + port + ".key-file=" + memberTls.resolve("tls.key"),
        "--" + port + ".ca-file=" + trusted.resolve("tls.crt"));
  }

  MemberJvm first() {
    return members.get(0);
  }

  RemoteClient<Account.Change, Long, Account.Balance, Long> newClient(int maxRequests)
      throws IOException {
    return RemoteClient.builder(addresses.toArray(String[]::new))
        .tls(
            LoopbackCertificate.load(clientTls).keyManager(),
            LoopbackCertificate.load(memberTls).trustManager())
        .maxRequests(maxRequests)
        .build(Account.PROTOCOL);
  }

  @Override
  public void close() {
    members.forEach(MemberJvm::close);
  }
}
