// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.server.BalsaServer;
import dev.balsa.spring.BalsaAutoConfiguration;
import dev.balsa.spring.GroupService;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The code of the pages on the server and on Spring Boot. It is in this module, which has both. */
@Tag("slow")
@Timeout(300)
class ServerPagesTest {
  @TempDir Path directory;

  public static void main(String[] args) {
    BalsaServer.of(Locks.PROTOCOL, new Locks(), Locks::holder).run(args);
  }

  @ImportAutoConfiguration(BalsaAutoConfiguration.class)
  @Import(LockController.class)
  static class LockApplication {
    @Bean
    GroupService<Locks.Command, Long> service() {
      return GroupService.of(Locks.PROTOCOL, new Locks(), Locks::holder);
    }
  }

  @RestController
  record LockController(TypedGroup<Locks.Command, Long, Locks> locks) {
    @PostMapping("/tickets")
    long acquire(@RequestHeader("Idempotency-Key") String key, @RequestBody Acquire request) {
      return locks.proposeOnce(key, request).join().value();
    }

    @GetMapping("/holder")
    long holder(@RequestParam("lock") String lock) {
      return locks.read(machine -> machine.holder(lock)).join();
    }
  }

  @Test
  void aDataDirectoryMovesFromTheServerToTheStarterAndBack() throws Exception {
    var settings = Map.of("id", 1, "data-dir", directory, "members", "1=127.0.0.1:0");
    try (var server = BalsaServer.of(new Locks()).start(settings)) {
      var locks = server.group();
      long token = locks.execute(new Acquire("ann", "printer", 600)).get().value();
      assertEquals(token, locks.read(machine -> machine.holder("printer")).get());
    }

    // The starter repeats this key.
    try (var server = BalsaServer.of(new Locks()).start(settings)) {
      server.group().proposeOnce("job-1", new Acquire("eve", "plotter", 600)).get();
    }

    long scanner;
    try (var application =
        SpringApplication.run(
            LockApplication.class,
            "--spring.config.name=none",
            "--spring.main.web-application-type=none",
            "--balsa.id=1",
            "--balsa.data-dir=" + directory,
            "--balsa.members=1=127.0.0.1:0",
            "--balsa.wal.segment-bytes=1MB",
            "--balsa.node.request-timeout=60s")) {
      LockController controller = application.getBean(LockController.class);
      awaitSettled(List.of(controller.locks().node()));
      assertEquals(
          controller.holder("plotter"),
          controller.acquire("job-1", new Acquire("eve", "plotter", 600)));
      scanner = controller.acquire("job-2", new Acquire("bob", "scanner", 600));
    }

    try (var server =
        BalsaServer.of(new Locks())
            .defaults(Map.of("wal.segment-bytes", "1MB", "node.request-timeout", "60s"))
            .start(settings)) {
      awaitSettled(List.of(server.group().node()));
      assertEquals(scanner, server.group().read(machine -> machine.holder("scanner")).get());
    }
  }
}
