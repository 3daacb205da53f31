// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.NullMarked;

/**
 * Divides what the process has among everything that clients can make grow. The shares are listed
 * in examples/kv/docs/operations.md.
 *
 * @param heapBytes the heap that the member may fill
 * @param directBytes the direct memory that it may fill
 * @param fileDescriptors how many files and sockets it may have open
 */
@NullMarked
public record MemoryBudget(long heapBytes, long directBytes, long fileDescriptors) {
  private static final long MIB = 1 << 20;

  /** Classes, compiled code, thread stacks and GC tables: resident, but in neither limit. */
  static final long JVM_BYTES = 160 * MIB;

  /** The heap of an idle member, and room for the GC to work in. */
  private static final long IDLE_HEAP_BYTES = 24 * MIB;

  /** How many proposals and reads the node takes at a time. */
  public static final int INBOX_REQUESTS = 16_384;

  private static final long MIN_HEAP_BYTES = 64 * MIB;
  private static final long MIN_DIRECT_BYTES = 32 * MIB;

  /** The budget of this JVM. */
  public static MemoryBudget ofThisProcess() {
    long heap = Runtime.getRuntime().maxMemory();
    var vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    long direct = vm == null ? 0 : Long.parseLong(vm.getVMOption("MaxDirectMemorySize").getValue());
    var system = ManagementFactory.getOperatingSystemMXBean();
    return of(
        heap,
        direct > 0 ? direct : heap,
        // In a container this is the container's limit.
        system instanceof OperatingSystemMXBean os ? os.getTotalMemorySize() : Long.MAX_VALUE,
        system instanceof UnixOperatingSystemMXBean unix ? unix.getMaxFileDescriptorCount() : -1);
  }

  /**
   * The budget within these limits. Where the JVM's limits add up to more than there is, direct
   * memory gives way first.
   *
   * @param totalBytes the memory of the machine or container
   * @param fileDescriptors negative if there is no limit
   */
  public static MemoryBudget of(
      long maxHeap, long maxDirect, long totalBytes, long fileDescriptors) {
    long available = totalBytes - JVM_BYTES;
    long minDirect = Math.min(maxDirect, Math.max(MIN_DIRECT_BYTES, available / 8));
    long heap = Math.min(maxHeap, Math.max(MIN_HEAP_BYTES, available - minDirect));
    long direct = Math.min(maxDirect, Math.max(minDirect, available - heap));
    return new MemoryBudget(heap, direct, fileDescriptors < 0 ? Long.MAX_VALUE : fileDescriptors);
  }

  /** Heap for requests, streams and watches. */
  public long requestBytes() {
    return Math.min(heapBytes / 5, 1024 * MIB);
  }

  /** Direct memory for responses that clients have not read yet. */
  public long responseBytes() {
    return directBytes / 2;
  }

  /** Proposals that the node has accepted and not answered, and uncommitted entries. */
  public long proposalBytes() {
    return clamp(heapBytes / 16, 4 * MIB, 64 * MIB);
  }

  /** The largest write: it must fit one connection's part of {@link #proposalBytes}. */
  public int maxWriteBytes() {
    return (int) (proposalBytes() / 4 * 3);
  }

  /** Log entries that the node keeps in memory. */
  public long entryCacheBytes() {
    return clamp(heapBytes / 32, 2 * MIB, 64 * MIB);
  }

  /** Messages that wait for one peer. */
  public int peerQueueBytes() {
    return (int) clamp(heapBytes / 32, 4 * MIB, 32 * MIB);
  }

  /** The heap that is left for the store. */
  public long storeHeapBytes() {
    long others = IDLE_HEAP_BYTES + requestBytes() + connectionHeapBytes();
    return Math.max(heapBytes * 2 / 5, heapBytes - others - entryCacheBytes() - peerQueueBytes());
  }

  /** The largest quota. Large values can leave a quarter of their heap regions unused. */
  public long maxQuotaBytes() {
    return Math.max(heapBytes / 3, storeHeapBytes() / 4 * 3);
  }

  /** How many keys one response may have; each takes about 130 bytes while it is built. */
  public long maxResponseKeys() {
    return heapBytes / 640;
  }

  /** How many client connections there may be. The WAL and peers keep their file descriptors. */
  public int maxConnections(boolean hasTls) {
    long byFiles = fileDescriptors - fileDescriptors / 4 - 192;
    long byHeap = connectionHeapBytes() / (hasTls ? 32 << 10 : 16 << 10);
    long byDirect = directBytes / 4 / (32 << 10);
    return (int) Math.max(16, Math.min(byFiles, Math.min(byHeap, byDirect)));
  }

  private long connectionHeapBytes() {
    return Math.min(heapBytes / 10, 1024 * MIB);
  }

  private static long clamp(long value, long min, long max) {
    return Math.max(min, Math.min(value, max));
  }
}
