// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.peers;

import dev.balsa.examples.bench.library.LoadProtocol;
import dev.balsa.examples.bench.library.Peer;
import io.aeron.CommonContext;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.io.File;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import org.agrona.IoUtil;
import org.agrona.concurrent.NoOpLock;
import org.jspecify.annotations.NullMarked;

/**
 * An Aeron Cluster member: media driver, archive, consensus module and service in one process.
 *
 * <p><b>Durability.</b> By default Aeron syncs nothing. Here the archive, its catalog and the
 * consensus module have file sync level 1, so a position counts toward the quorum after fdatasync.
 *
 * <p><b>Ingress.</b> Commands enter Aeron Cluster through a client session. The client is in the
 * leader's process and uses shared memory, the shortest way in. A command ends when the leader's
 * service applies it, without an egress reply. Members replicate over UDP, not TCP.
 *
 * <p><b>Threads.</b> Aeron's threads poll instead of blocking, and it is fastest with a spinning
 * core for each. Three members on a small machine do not have those, so the driver and the archive
 * use their {@code SHARED} modes, which leaves four threads per member, with the yielding idle
 * strategy, which on two cores beats backoff and sleeping (see {@link AeronIdling}). The results do
 * not predict Aeron on dedicated cores.
 *
 * <p><b>Other settings.</b> As in Aeron's own samples, the driver's buffers are in {@code
 * /dev/shm}, the MTU is 8 KiB and Agrona's bounds checks are off.
 */
@NullMarked
final class AeronMember {
  /**
   * The benchmark reserves a port by holding its UDP side on 127.0.0.1, so Aeron takes another
   * loopback address. Linux has it; macOS needs an alias.
   */
  private static final String HOST = "127.0.0.2";

  /** Without an interface, the sending side of a channel binds to all addresses. */
  private static final String UDP = "aeron:udp?interface=127.0.0.1";

  private static final String LOCAL_CONTROL = "aeron:ipc?term-length=64k";
  private static final int SYNC_DATA = 1;

  private AeronMember() {}

  public static void main(String[] arguments) {
    LoadProtocol.serve(() -> start(MemberArguments.parse(arguments)));
  }

  private static AeronService start(MemberArguments arguments) {
    String buffers = CommonContext.generateRandomDirName();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> IoUtil.delete(new File(buffers), true)));
    File clusterDirectory = arguments.directory().resolve("cluster").toFile();
    String anyPort = UDP + "|endpoint=" + HOST + ":0";
    int archivePort = arguments.address().getPort() + Peer.PORTS - 1;
    AeronIdling idling = new AeronIdling();
    AeronService service = new AeronService(buffers, idling);
    AeronArchive.Context localArchive =
        new AeronArchive.Context()
            .lock(NoOpLock.INSTANCE)
            .controlRequestChannel(LOCAL_CONTROL)
            .controlResponseChannel(LOCAL_CONTROL)
            .aeronDirectoryName(buffers);

    // Neither is closed: they run until the process ends.
    ClusteredMediaDriver.launch(
        new MediaDriver.Context()
            .aeronDirectoryName(buffers)
            .threadingMode(ThreadingMode.SHARED)
            .sharedIdleStrategy(idling.newStrategy())
            .mtuLength(8192)
            .ipcMtuLength(8192),
        new Archive.Context()
            .archiveDir(arguments.directory().resolve("archive").toFile())
            .threadingMode(ArchiveThreadingMode.SHARED)
            .idleStrategySupplier(idling::newStrategy)
            .fileSyncLevel(SYNC_DATA)
            .catalogFileSyncLevel(SYNC_DATA)
            .controlChannel(UDP + "|endpoint=" + HOST + ":" + archivePort)
            .localControlChannel(LOCAL_CONTROL)
            .replicationChannel(anyPort)
            .archiveClientContext(new AeronArchive.Context().controlResponseChannel(anyPort))
            .recordingEventsEnabled(false),
        new ConsensusModule.Context()
            .clusterMemberId(arguments.index())
            .clusterMembers(members(arguments))
            .clusterDir(clusterDirectory)
            .archiveContext(localArchive.clone())
            .idleStrategySupplier(idling::newStrategy)
            .fileSyncLevel(SYNC_DATA)
            .isIpcIngressAllowed(true)
            // The session sends no keep-alives while the other libraries are measured.
            .sessionTimeoutNs(TimeUnit.DAYS.toNanos(7))
            .ingressChannel(UDP)
            .followerCatchupChannel(UDP)
            .leaderArchiveControlChannel(UDP + "|term-length=64k")
            .replicationChannel(anyPort));
    ClusteredServiceContainer.launch(
        new ClusteredServiceContainer.Context()
            .aeronDirectoryName(buffers)
            .clusterDir(clusterDirectory)
            .archiveContext(localArchive.clone())
            .idleStrategySupplier(idling::newStrategy)
            .clusteredService(service));
    return service;
  }

  /** Each member's id and its ingress, consensus, log, catch-up and archive endpoints. */
  private static String members(MemberArguments arguments) {
    StringJoiner members = new StringJoiner("|");
    for (int id = 0; id < arguments.addresses().size(); id++) {
      StringJoiner member = new StringJoiner(",").add(String.valueOf(id));
      for (int i = 0; i < Peer.PORTS; i++) {
        member.add(HOST + ":" + (arguments.addresses().get(id).getPort() + i));
      }
      members.merge(member);
    }
    return members.toString();
  }
}
