// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.remote.Protocol;
import io.netty.pkitesting.CertificateBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class TrainingTest extends Servers {
  sealed interface Command {}

  enum Color {
    RED
  }

  record Paint(Color color, Area area, List<String> notes) implements Command {}

  record Area(String name, int size) {}

  record Erase() implements Command {}

  record Picky(long amount) implements Command {
    Picky {
      throw new IllegalArgumentException("refuses every value");
    }
  }

  static class Rejecting extends TypedStateMachine<Command, Long, Long> {
    static final Protocol<Command, Long, Long, Long> PROTOCOL =
        Protocol.of(Command.class, Long.class, Long.class, Long.class);
    static final Set<Command> SEEN = ConcurrentHashMap.newKeySet();

    Rejecting() {
      super(PROTOCOL.commands(), Codec.LONG, Codec.LONG);
    }

    @Override
    protected Long apply(Command command, long index) {
      SEEN.add(command);
      throw RejectedException.of("no", "rejects everything");
    }

    @Override
    protected Long state() {
      return 0L;
    }

    @Override
    protected void restoreState(Long state) {}
  }

  @Test
  void sendsTheServicesOwnCommandsButIgnoresItsSettingsAndCallbacks() throws Exception {
    writeFolder();
    Path real = directory.resolve("real");
    var builder =
        BalsaServer.of(Rejecting.PROTOCOL, new Rejecting(), (machine, query) -> query)
            .defaults(Map.of("data-dir", real, "machine-dir", real, "backup.dir", real))
            .onStart(
                server -> {
                  throw new IllegalStateException("onStart could reach real data");
                });

    String[] arguments = {"train", directory.toString(), "0"};
    assertThat(ServerProcess.run(builder, arguments)).isZero();
    assertThat(Rejecting.SEEN)
        .containsExactlyInAnyOrder(new Erase(), new Paint(Color.RED, new Area("a", 1), List.of()));
    assertThat(directory.toFile().list((parent, name) -> name.startsWith("member"))).hasSize(3);
    assertThat(real).doesNotExist();
  }

  @Test
  void sendsNothingToAMachineThatWasGivenAResource() throws Exception {
    writeFolder();
    List<Command> real = new CopyOnWriteArrayList<>();
    var machine =
        new Rejecting() {
          @Override
          protected Long apply(Command command, long index) {
            real.add(command);
            return 0L;
          }
        };
    var builder = BalsaServer.of(Rejecting.PROTOCOL, machine, (rejecting, query) -> query);

    int code = ServerProcess.run(builder, new String[] {"train", directory.toString(), "0"});
    assertThat(real).isEmpty();
    assertThat(code).isEqualTo(1);
  }

  /** Writes what {@code run-service} does, with TLS only on the remote port. */
  private void writeFolder() throws Exception {
    var ca = new CertificateBuilder().subject("CN=ca").setIsCertificateAuthority(true);
    var authority = ca.buildSelfSigned();
    var leaf = new CertificateBuilder().subject("CN=ops").addSanIpAddress("127.0.0.1");
    var own = leaf.buildIssuedBy(authority);
    Files.write(
        directory.resolve("training.properties"),
        List.of(
            "balsa.wal.segment-bytes=1MB",
            "balsa.remote.bind=127.0.0.1:0",
            "balsa.remote.cert-file=" + write("ops.crt", own.getCertificatePEM()),
            "balsa.remote.key-file=" + write("ops.key", own.getPrivateKeyPEM()),
            "balsa.remote.ca-file=" + write("peer-ca.crt", authority.getCertificatePEM())));
  }

  private String write(String name, String pem) throws Exception {
    return Files.writeString(directory.resolve(name), pem).toString().replace('\\', '/');
  }
}
