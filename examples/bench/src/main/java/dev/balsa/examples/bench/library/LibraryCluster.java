// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.examples.bench.cluster.ServerProcesses;
import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Measurement;
import dev.balsa.examples.bench.measure.MemberJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Three members without a service, each a process on this machine. */
public final class LibraryCluster implements AutoCloseable {
  private static final int MEMBERS = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final Duration GRACE = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final List<MemberJvm> members = new ArrayList<>();
  private final ServerProcesses cpu;

  /** A remote client is one more process after the members, and takes all the load. */
  private final int firstLoaded;

  /** The same with another setup. */
  public LibraryCluster(Path directory, MemberSetup setup) throws IOException {
    this(directory, setup, System.getProperty("java.class.path"));
  }

  /** The same on another class path, which must also have the benchmark's own classes. */
  public LibraryCluster(Path directory, MemberSetup setup, String classPath) throws IOException {
    this(
        directory,
        LibraryMember.class.getName(),
        classPath,
        setup.javaOptions(),
        2,
        setup.mode().members() == Mode.REMOTE);
  }

  /** Starts members of another library, also with the options of this JVM. */
  public LibraryCluster(Path directory, Peer peer, String classPath) throws IOException {
    this(
        directory,
        peer.mainClass(),
        classPath,
        peer.javaOptions(),
        Peer.PORTS,
        peer == Peer.JRAFT_RPC);
  }

  private LibraryCluster(
      Path directory,
      String main,
      String classPath,
      List<String> options,
      int ports,
      boolean hasClient)
      throws IOException {
    List<String> all = MemberJvm.reserveAddresses(MEMBERS, ports);
    firstLoaded = hasClient ? MEMBERS : 0;
    for (int id = 1; id <= MEMBERS + (hasClient ? 1 : 0); id++) {
      members.add(new MemberJvm(main, classPath, id, directory, options, all));
    }
    cpu = ServerProcesses.of(members.stream().map(MemberJvm::process).toList());
  }

  public ServerProcesses processes() {
    return cpu;
  }

  /** One run, on whichever member leads; waits until one does. */
  public Measurement run(int outstanding, int payloadBytes, Duration time)
      throws IOException, InterruptedException {
    return run(Variant.of(Mode.LEADER), outstanding, payloadBytes, time);
  }

  /** One run, on the first member that takes a load of this mode. */
  public Measurement run(Variant variant, int outstanding, int payloadBytes, Duration time)
      throws IOException, InterruptedException {
    String question = LoadProtocol.question(variant, outstanding, payloadBytes, time);
    if (variant.mode().isDatabaseAlone()) {
      return runOnAll(question, time);
    }
    for (long tries = PATIENCE.toMillis() / PAUSE.toMillis(); tries > 0; tries--) {
      for (int i = firstLoaded; i < members.size(); i++) {
        double before = cpu.cpuSeconds();
        members.get(i).send(question);
        String answer = members.get(i).answer();
        if (!answer.equals(LoadProtocol.FOLLOWS)) {
          return LoadProtocol.measurement(answer, time, cpu.cpuSeconds() - before);
        }
      }
      Thread.sleep(PAUSE.toMillis());
    }
    throw new BenchException("no member leads for " + PATIENCE.toSeconds() + " seconds");
  }

  /** The median member's figures while all take the load, as all replicas apply a command. */
  private Measurement runOnAll(String question, Duration time) throws IOException {
    double before = cpu.cpuSeconds();
    members.forEach(member -> member.send(question));
    List<String> answers = new ArrayList<>();
    for (MemberJvm member : members) {
      answers.add(member.answer());
    }
    double used = cpu.cpuSeconds() - before;
    return Measurement.median(
        answers.stream().map(answer -> LoadProtocol.measurement(answer, time, used)).toList());
  }

  /** Ends them. SIGTERM comes first, so that a member can free its shared memory. */
  @Override
  public void close() {
    members.forEach(member -> member.process().destroy());
    CompletableFuture.allOf(
            members.stream()
                .map(member -> member.process().onExit())
                .toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, GRACE.toSeconds(), TimeUnit.SECONDS)
        .join();
    members.forEach(MemberJvm::close);
  }
}
