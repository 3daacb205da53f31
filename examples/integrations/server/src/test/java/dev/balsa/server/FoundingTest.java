// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.DEADLINE;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.netty.tls.Certificates;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A sole founder with peer TLS, which waits for an order although it is on loopback. */
@Tag("slow")
class FoundingTest extends Servers {
  private final List<String> shared = new ArrayList<>();

  @BeforeEach
  void writeSettings() throws Exception {
    X509Bundle ca =
        new CertificateBuilder().subject("CN=ca").setIsCertificateAuthority(true).buildSelfSigned();
    X509Bundle own =
        new CertificateBuilder().subject("CN=m").addSanIpAddress("127.0.0.1").buildIssuedBy(ca);
    shared.add("--peer.cert-file=" + write("crt", own.getCertificatePEM()));
    shared.add("--peer.key-file=" + write("key", own.getPrivateKeyPEM()));
    shared.add("--peer.ca-file=" + write("ca", ca.getCertificatePEM()));
    shared.add("--members=1=" + FreePorts.address());
  }

  private Path write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }

  private BalsaServer<Long, Long, Total> startMember(String... own) throws IOException {
    List<String> arguments = new ArrayList<>(shared);
    arguments.addAll(List.of(own));
    return start(arguments.toArray(String[]::new));
  }

  private void loseDisk(BalsaServer<?, ?, ?> founder) throws IOException {
    founder.close();
    Files.move(data(), Files.createTempDirectory(directory, "lost").resolve("data"));
  }

  @Test
  void aWaitingMemberIsLiveAndNotReadyUntilTheFileGivesOneOrder() throws Exception {
    var founder = startMember();
    RaftNode<?> node = founder.group().node();
    assertThat(http(founder, "/livez").getResponseCode()).isEqualTo(200);
    assertThat(http(founder, "/readyz").getResponseCode()).isEqualTo(503);
    try (BackupWriter writer = BackupWriter.to(directory.resolve("backup.tar"))) {
      assertThatThrownBy(() -> node.backup(writer)).hasStackTraceContaining("never had a leader");
    }
    List<Problem> problems = Diagnosis.of(List.of(HostReport.of(node)), List.of()).problems();
    assertThat(problems).extracting(Problem::kind).containsExactly(ProblemKind.NOT_FOUNDED);
    assertThat(problems.get(0).steps()).map(Step::action).containsExactly(Step.Action.FIND_CLUSTER);
    assertThat(problems.get(0).alternatives()).map(Step::action).containsExactly(Step.Action.INIT);

    Path init = Files.createFile(data().resolve("init"));
    await(founder::isReady);
    assertThat(init).doesNotExist();
    // One that comes late must not remain for the next start.
    Files.createFile(init);
    await(() -> !Files.exists(init));
  }

  @Test
  void theFileDoesNotOutliveAStartThatFails() throws Exception {
    Path init = Files.createFile(Files.createDirectories(data()).resolve("init"));
    assertThatThrownBy(() -> startMember("--restore-from=absent.tar"))
        .hasMessageContaining("does not exist");
    assertThat(init).doesNotExist();
  }

  @Test
  void aFileWithTextIsNoOrderAndStays() throws Exception {
    Path init = Files.createDirectories(data()).resolve("init");
    for (String text : List.of("a note", "\r\n")) {
      Files.writeString(init, text);
      assertThatThrownBy(() -> startMember("--restore-from=absent.tar"))
          .hasMessageContaining("does not exist");
      assertThat(Files.exists(init)).isEqualTo(!text.isBlank());
    }
  }

  /** Starts member 1 on the builders, with 100 as the data that it imports. */
  private TypedGroup<Long, Long, Total> startImporter(String address) throws IOException {
    Total machine = new Total();
    machine.total = 100;
    Certificates tls =
        Certificates.of(
            directory.resolve("crt"), directory.resolve("key"), directory.resolve("ca"));
    return RaftNode.builder()
        .self(1)
        .storage(Wal.in(WalConfig.of(data()).withSegmentBytes(1 << 20)))
        .transport(NettyTransport.builder().bind(address).tls(tls).build())
        .bootstrapFromState(Members.of("1=" + address))
        .startWith(machine, TypedGroup::of);
  }

  /** Adds members 2 and 3, whose settings name only the founder. */
  private void grow(RaftNode<?> founder) throws Exception {
    List<RaftNode<?>> nodes = new ArrayList<>(List.of(founder));
    for (int id = 2; id <= 3; id++) {
      String address = FreePorts.address();
      Path own = directory.resolve("data" + id);
      nodes.add(
          startMember("--id=" + id, "--data-dir=" + own, "--peer.bind=" + address).group().node());
      var learner = MembershipChange.none().addLearner(Member.of(id, address).withAutoPromote());
      founder.changeMembership(learner).get();
      awaitSettled(nodes);
    }
  }

  @Test
  void anEmptiedFounderSetsItsSecondImportAsideAndIsRepaired() throws Exception {
    String address = FreePorts.address();
    shared.add("--members=1=" + address);
    var founder = startImporter(address);
    try (var node = founder.node()) {
      assertThat(node.found(DEADLINE).get()).isTrue();
      founder.execute(5L).get();
      grow(node);
    }
    Files.move(data(), directory.resolve("lost"));

    var emptied = startImporter(address);
    try (var node = emptied.node()) {
      assertThatThrownBy(() -> node.terminated().get())
          .hasStackTraceContaining("belongs to another data directory");
    }
    var restarted = startImporter(address);
    try (var node = restarted.node()) {
      long total = awaitServed(() -> restarted.read(machine -> machine.total));
      assertThat(total).isEqualTo(105);
      assertThat(node.status().membership().members()).hasSize(3);
    }
  }

  @Test
  void theEmptiedSoleFounderOfARestoredClusterReturnsWithItsFirstSettings() throws Exception {
    Path backup = directory.resolve("backup.tar");
    var original = startReady("--node.repair=true");
    original.group().execute(40L).get();
    try (BackupWriter writer = BackupWriter.to(backup)) {
      original.group().node().backup(writer);
    }
    loseDisk(original);
    shared.addAll(List.of("--restore-from=" + backup, "--cluster-token=restore-1"));
    var founder = startMember();
    assertThat(founder.group().node().found(DEADLINE).get()).isTrue();
    founder.group().execute(60L).get();
    grow(founder.group().node());

    loseDisk(founder);
    var emptied = startMember();
    assertThat(total(emptied)).isEqualTo(100);
    RaftNode<?> node = emptied.group().node();
    await(() -> node.status().membership().binds(node.self()) && node.repairs().isEmpty());
    assertThat(node.status().membership().isVoter(1)).isTrue();
  }
}
