// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.spring.BalsaAutoConfiguration;
import dev.balsa.spring.GroupService;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** An application's own SQLite machine. This module has both the starter and the driver. */
@Tag("slow")
@Timeout(300)
class EmbeddedSqliteTest {
  static class Users extends JdbcMachine<String, String> {
    Users() {
      super(SqlDatabase.sqlite(), Codec.STRING, Codec.STRING, "CREATE TABLE users (name TEXT)");
    }

    @Override
    protected String apply(String name, long index) {
      update("INSERT INTO users VALUES (?)", name);
      return String.join(
          ",", query("SELECT rowid || name FROM users ORDER BY rowid", row -> row.getString(1)));
    }
  }

  @ImportAutoConfiguration(BalsaAutoConfiguration.class)
  static class Application {
    @Bean
    GroupService<String, String> service() {
      return GroupService.of(Codec.STRING, new Users());
    }
  }

  @TempDir Path directory;
  private Path file;
  private String address;

  @BeforeEach
  void createFile() throws Exception {
    address = FreePorts.address();
    file = directory.resolve("app.db");
    try (var connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        var statement = connection.createStatement()) {
      statement.executeUpdate(
          "CREATE TABLE users (name TEXT); INSERT INTO users (rowid, name) VALUES (5, 'ann')");
    }
  }

  private ConfigurableApplicationContext start(String members) {
    return SpringApplication.run(
        Application.class,
        "--spring.config.name=none",
        "--spring.main.web-application-type=none",
        "--spring.main.banner-mode=off",
        "--balsa.id=1",
        "--balsa.members=" + members,
        "--balsa.data-dir=" + directory.resolve("data"),
        "--balsa.wal.segment-bytes=1MB",
        "--balsa.import-from=" + file);
  }

  @SuppressWarnings("unchecked")
  private String add(String name) throws Exception {
    try (var context = start("1=" + address)) {
      TypedClient<String, String> client = context.getBean(TypedClient.class);
      return client.proposeOnce(name, name).get().value();
    }
  }

  @Test
  void thePropertyImportsOnce() throws Exception {
    byte[] before = Files.readAllBytes(file);
    assertThatThrownBy(() -> start("1=" + address + ",2=" + FreePorts.address()))
        .hasStackTraceContaining("balsa.import-from: needs exactly 1 founder");
    assertThat(add("bo")).isEqualTo("5ann,6bo");
    assertThat(add("cy")).isEqualTo("5ann,6bo,7cy");
    assertThat(file).hasBinaryContent(before);
    Files.delete(file);
    assertThat(add("di")).isEqualTo("5ann,6bo,7cy,8di");
  }

  @Test
  void theBuilderImports() throws Exception {
    try (var node =
        RaftNode.<Applied<String>>builder()
            .self(1)
            .storage(Wal.in(WalConfig.of(directory.resolve("log")).withSegmentBytes(1 << 20)))
            .machineDirectory(directory.resolve("machines"))
            .transport(NettyTransport.builder().bind(address).build())
            .stateMachine(new Users())
            .bootstrapFromState(Members.of("1=" + address), file)
            .start()) {
      var client = TypedClient.of(Codec.STRING, node);
      assertThat(client.proposeOnce("key", "bo").get().value()).isEqualTo("5ann,6bo");
    }
  }

  @Test
  void aProxiedMachineIsRefused() {
    ProxyFactory factory = new ProxyFactory(new Users());
    factory.setProxyTargetClass(true);
    Users proxy = (Users) factory.getProxy();
    assertThatThrownBy(() -> GroupService.of(Codec.STRING, proxy))
        .hasMessageContainingAll("is a proxy", "@Async");
  }
}
