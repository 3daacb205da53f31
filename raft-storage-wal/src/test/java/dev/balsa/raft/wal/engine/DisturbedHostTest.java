// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host on real files, whose directory vanishes or whose start is interrupted. */
@Timeout(120)
@DisabledOnOs(OS.WINDOWS)
class DisturbedHostTest {
  @TempDir Path root;
  private final Thread starter = Thread.currentThread();
  private int callsUntilInterrupt = -1;

  private WalConfig config() {
    return WalConfig.of(root.resolve("log")).withSegmentBytes(1 << 20);
  }

  private RaftNode<Applied<Long>> start(WalConfig config) throws IOException {
    return RaftNode.<Applied<Long>>builder()
        .foundWithoutOrder(true)
        .self(1)
        .bootstrap(Members.of("1=m1"))
        .storage(Wal.in(config))
        .transport(MemoryNetwork.turnedByHand().transport("m1"))
        .stateMachine(new SumMachine())
        .options(options -> options.repair(true).trailingEntries(0))
        .start();
  }

  private static long add(RaftNode<Applied<Long>> node, long amount) throws Exception {
    return TypedClient.of(Codec.LONG, node).propose(amount).get().value();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void aHostStopsWithoutItsDirectory(boolean isIdle) throws Exception {
    try (var node = start(config())) {
      add(node, 1);
      node.after(Duration.ofMillis(isIdle ? 500 : 1)).get();
      Files.move(root.resolve("log"), root.resolve("away"));
      if (!isIdle) {
        Thread.sleep(110);
        assertThatThrownBy(() -> add(node, 1)).hasCauseInstanceOf(RaftException.class);
      }
      assertThatThrownBy(() -> node.terminated().get())
          .hasMessageContaining("deleted, replaced or unmounted");
    }
    assertThat(root.resolve("log")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplacedDirectoryOrSegmentIsNoticedAndNotWrittenTo(boolean isSegment) throws IOException {
    Path path;
    try (Wal wal =
        Wal.openOrFormat(config().withSpareExecutor(Runnable::run), 1, 1, new Random(1))) {
      assertThat(wal.checkFilesInPlace()).isTrue();
      path = isSegment ? ((SegmentedWal) wal).segments.newest().path() : root.resolve("log");
      Files.copy(Files.move(path, root.resolve("away")), path);

      assertThatThrownBy(wal::checkFilesInPlace)
          .hasMessageStartingWith(path + " was deleted, replaced");
      assertThatThrownBy(() -> wal.write(List.of())).hasMessageContaining("takes no writes");
      wal.recordDurableEnd();
    }
    assertThat(FileSystem.real().list(path)).isEmpty();
  }

  @Test
  @Tag("slow")
  void anInterruptAtAnyFileOperationOfAStartIsReportedAsSuchAndHarmsNothing() throws Exception {
    try (var node = start(config())) {
      add(node, 7);
      node.takeSnapshot().get();
    }
    WalConfig disturbed =
        config().withFileSystem(interrupting(FileSystem.class, FileSystem.real()));
    int refused = 0;
    for (int calls = 1; callsUntilInterrupt <= 0; calls++) {
      callsUntilInterrupt = calls;
      try {
        var node = start(disturbed);
        Thread.interrupted();
        node.close();
      } catch (InterruptedIOException e) {
        assertThat(Thread.interrupted()).isTrue();
        assertThat(e.getCause().toString()).doesNotContain("corrupt", "no room");
        refused++;
      }
    }
    assertThat(refused).isGreaterThan(20);
    try (var node = start(config())) {
      assertThat(add(node, 1)).isEqualTo(8);
    }
  }

  private <T> T interrupting(Class<T> type, T real) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (Thread.currentThread().equals(starter) && --callsUntilInterrupt == 0) {
            starter.interrupt();
          }
          try {
            Object result = method.invoke(real, arguments);
            return result instanceof StorageFile file
                ? interrupting(StorageFile.class, file)
                : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
