// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.contract.ManualCluster;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OrderBy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hibernate numbers new children in the order in which their collection iterates. */
@Tag("slow")
class HibernateChildrenTest {
  @Entity(name = "Album")
  static class Album {
    @Id Long id;

    @OneToMany(mappedBy = "album", cascade = CascadeType.ALL)
    @OrderBy("id")
    List<Track> listed = new ArrayList<>();

    @OneToMany(mappedBy = "album", cascade = CascadeType.ALL)
    Set<Track> hashed = new HashSet<>();
  }

  @Entity(name = "Track")
  static class Track {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    Long id;

    String title;
    @ManyToOne Album album;
  }

  private static final class Albums extends JdbcMachine<String, Long> {
    private final SessionFactory sessions =
        HibernateBank.configure(replicatedDataSource(), "sqlite")
            .addAnnotatedClass(Album.class)
            .addAnnotatedClass(Track.class)
            .buildSessionFactory();

    Albums() {
      super(
          SqlDatabase.sqlite(),
          Codec.STRING,
          Codec.LONG,
          "CREATE TABLE album (id INTEGER PRIMARY KEY)",
          "CREATE TABLE track (id INTEGER PRIMARY KEY, title TEXT, album_id INTEGER)");
    }

    @Override
    protected Long apply(String collection, long index) {
      Album album = new Album();
      album.id = index;
      Collection<Track> tracks = collection.equals("list") ? album.listed : album.hashed;
      for (int i = 0; i < 20; i++) {
        Track track = new Track();
        track.title = "track " + i;
        track.album = album;
        tracks.add(track);
      }
      sessions.inTransaction(session -> session.persist(album));
      return index;
    }
  }

  @Test
  void aListIsSafeAndAHashSetIsReportedWithinTwoMinutes(@TempDir Path root) throws IOException {
    try (var cluster = new ManualCluster<Long>(root, Albums::new, NodeOptions.Builder::preset)) {
      RaftNode<Applied<Long>> leader = cluster.node(1);
      TypedClient<String, Long> client = TypedClient.of(Codec.STRING, leader);
      cluster.await(client.proposeOnce("first", "list"));
      cluster.await(leader.after(Duration.ofMinutes(2)));
      assertThat(leader.metrics().stateChecks.value()).isPositive();
      assertThat(RunningNode.of(leader).undecidedMembers()).isEmpty();
      assertThat(leader.oddMembers()).isEmpty();

      cluster.await(client.proposeOnce("second", "set"));
      cluster.await(leader.after(Duration.ofMinutes(2)));
      assertThat(RunningNode.of(leader).undecidedMembers()).containsExactly(1L, 2L, 3L);
    }
  }
}
