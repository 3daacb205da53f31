// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.conformance;

import dev.balsa.examples.kv.e2e.MemberWaits;
import dev.balsa.examples.kv.server.KvMember;
import dev.balsa.examples.kv.server.MemberConfig;
import dev.balsa.examples.kv.server.ServerCommand;
import dev.balsa.examples.kv.server.StartException;
import dev.balsa.examples.kv.trial.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine;

/** A cluster of this project's members, all in this process. */
public final class OurMembers implements Subject {
  private final Path directory;
  private final List<String> flags;
  private final List<Place> places = new ArrayList<>();

  /** Where a member is, or will be. */
  private static final class Place {
    private final int clientPort = Ports.reserve();
    private final int peerPort = Ports.reserve();

    /** Null while it does not run. */
    private KvMember member;
  }

  private OurMembers(Path directory, List<String> flags) {
    this.directory = directory;
    this.flags = flags;
  }

  /** Members that do not run yet, and will keep their data below this directory. */
  public static OurMembers of(Path directory, int count, List<String> flags) {
    OurMembers cluster = new OurMembers(directory, flags);
    IntStream.range(0, count).forEach(i -> cluster.another());
    return cluster;
  }

  /** Starts members that keep their data below a new directory in this one. */
  static Subject start(Path base, int count, List<String> flags) {
    try {
      OurMembers cluster = of(Files.createTempDirectory(base, "ours-"), count, flags);
      cluster.found();
      return cluster;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts all of them as a new cluster, and waits until it has settled. */
  public void found() {
    startAll();
    MemberWaits.awaitSettled(IntStream.rangeClosed(1, size()).mapToObj(this::endpoint).toList());
  }

  /** Starts all of them. */
  public void startAll() {
    IntStream.rangeClosed(1, size()).forEach(member -> start(member, "new"));
  }

  /** What a member is told of who it is. */
  public List<String> identity(int member) {
    return List.of(
        "--name=member-" + member,
        "--data-dir=" + directory.resolve("member-" + member),
        "--initial-cluster="
            + IntStream.rangeClosed(1, size())
                .mapToObj(each -> "member-" + each + "=" + peerUrl(each))
                .collect(Collectors.joining(",")));
  }

  /** Starts one of them with this {@code --initial-cluster-state} and more flags. */
  public void start(int member, String state, String... more) {
    try {
      places.get(member - 1).member = KvMember.start(config(member, state, more));
    } catch (StartException e) {
      throw new IllegalStateException(e);
    }
  }

  /** What {@link #start} would start. */
  public MemberConfig config(int member, String state, String... more) {
    List<String> all = new ArrayList<>(flags);
    all.addAll(List.of(more));
    all.addAll(identity(member));
    all.add("--listen-client-urls=http://" + endpoint(member));
    all.add("--listen-peer-urls=" + peerUrl(member));
    all.add("--initial-cluster-state=" + state);
    all.add("--wal-segment-mib=1");
    CommandLine parser = ServerCommand.parser(name -> null);
    parser.parseArgs(all.toArray(String[]::new));
    ServerCommand command = parser.getCommand();
    return command.call();
  }

  @Override
  public int size() {
    return places.size();
  }

  @Override
  public String endpoint(int member) {
    return "127.0.0.1:" + places.get(member - 1).clientPort;
  }

  @Override
  public String peerUrl(int member) {
    return "http://127.0.0.1:" + places.get(member - 1).peerPort;
  }

  /** Fails when a running member has stopped by itself. */
  public CompletableFuture<Object> terminated(int member) {
    return places.get(member - 1).member.terminated();
  }

  @Override
  public void another() {
    places.add(new Place());
  }

  @Override
  public void join(int member) {
    start(member, "existing");
  }

  @Override
  public void stop(int member) {
    Place place = places.get(member - 1);
    if (place.member != null) {
      place.member.close();
      place.member = null;
    }
  }

  @Override
  public void close() {
    IntStream.rangeClosed(1, size()).forEach(this::stop);
  }
}
