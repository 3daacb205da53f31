// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.balsa.examples.kv.proto.AlarmRequest;
import dev.balsa.examples.kv.proto.AlarmType;
import dev.balsa.examples.kv.proto.DeleteRangeRequest;
import dev.balsa.examples.kv.proto.LeaseGrantRequest;
import dev.balsa.examples.kv.proto.Member;
import dev.balsa.examples.kv.proto.PutRequest;
import dev.balsa.examples.kv.store.StoreSnapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupTest {
  private final KvMachine machine = new KvMachine(MachineListener.NONE);

  @BeforeEach
  void fill() {
    apply(
        Command.of(Member.newBuilder().setID(7).setName("a").build()),
        Command.of(LeaseGrantRequest.newBuilder().setID(5).setTTL(60).build()),
        Command.of(put("a", "1")),
        Command.of(put("b", "x".repeat(100_000)).toBuilder().setLease(5).build()),
        Command.of(
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setMemberID(7)
                .setAlarm(AlarmType.NOSPACE)
                .build()));
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  private void apply(byte[]... commands) {
    machine.apply(new CommandList(1, commands));
  }

  private byte[] save() throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    Backup backup = Backup.of(machine.snapshot());
    backup.writeTo(file);
    assertThat(file.size()).isEqualTo(backup.size());
    return file.toByteArray();
  }

  private static KvMachine restore(byte[] file) throws IOException {
    ByteArrayOutputStream state = new ByteArrayOutputStream();
    assertThat(Backup.read(new ByteArrayInputStream(file), state)).isEqualTo(3);
    KvMachine restored = new KvMachine(MachineListener.NONE);
    restored.restore(new ByteArrayInputStream(state.toByteArray()));
    return restored;
  }

  @Test
  void whatWasSavedIsRestored() throws IOException {
    KvMachine restored = restore(save());
    assertThat(restored.state().hash(3)).isEqualTo(machine.state().hash(3));
    assertThat(restored.leases().keys(5)).hasSize(1);
    assertThat(restored.leases().get(5).remainingSeconds()).isEqualTo(60);
  }

  /** Members of another cluster are others; so are the entries by which leases are told apart. */
  @Test
  void whatConcernsTheClusterIsNotSaved() throws IOException {
    KvMachine restored = restore(save());
    assertThat(machine.members()).hasSize(1);
    assertThat(restored.members()).isEmpty();
    assertThat(machine.alarms().all()).hasSize(1);
    assertThat(restored.alarms().all()).isEmpty();
    assertThat(restored.leases().get(5).renewedAt()).isZero();
  }

  /** Stock clients take a file without a digest, by its size, for cut off. */
  @Test
  void theDigestStandsBehindWholeBlocks() throws IOException {
    assertThat(save().length % 512).isEqualTo(32);
    apply(Command.of(put("c", "y")));
    assertThat(save().length % 512).isEqualTo(32);
  }

  @Test
  void damageIsFoundWhereverItIs() throws IOException {
    byte[] file = save();
    for (int at = 8; at < file.length; at += 997) {
      byte[] damaged = file.clone();
      damaged[at] ^= 1;
      assertNotRead(damaged);
    }
    byte[] digest = file.clone();
    digest[file.length - 1] ^= 1;
    assertNotRead(digest);
    assertNotRead(Arrays.copyOf(file, file.length + 1));
    assertNotRead(Arrays.copyOf(file, file.length - 1));
    assertNotRead(Arrays.copyOf(file, 100));
    assertNotRead("an etcd's own file".getBytes(java.nio.charset.StandardCharsets.UTF_8));
  }

  private static void assertNotRead(byte[] file) {
    assertThatThrownBy(
            () -> Backup.read(new ByteArrayInputStream(file), OutputStream.nullOutputStream()))
        .isInstanceOf(IOException.class);
  }

  @Test
  void aStreamedBumpHasTheBytesOfOneMadeInMemory(@TempDir Path directory) throws IOException {
    apply(Command.of(DeleteRangeRequest.newBuilder().setKey(put("a", "").getKey()).build()));
    Path file = Files.write(directory.resolve("backup"), save());
    MachineSnapshot saved = Backup.load(file);
    StoreSnapshot bumped =
        new StoreSnapshot(saved.contents().state().compactedAt(99), saved.contents().leases());
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    new MachineSnapshot(saved.notes(), bumped).writeTo(expected);

    ByteArrayOutputStream streamed = new ByteArrayOutputStream();
    Backup.copyCompactedAt(99, file, streamed);
    assertThat(streamed.toByteArray()).isEqualTo(expected.toByteArray());
  }
}
