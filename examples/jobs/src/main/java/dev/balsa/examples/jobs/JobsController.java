// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.RemoteClient;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Submits a job to any shard, once per key. */
@NullMarked
@RestController
record JobsController(RemoteClient<Jobs.Command, Jobs.Result, Jobs.State, Long> client) {
  @PostMapping("/shards/{shard}/jobs")
  Jobs.Result submit(
      @PathVariable("shard") long shard,
      @RequestHeader("Idempotency-Key") String key,
      @RequestParam("payload") String payload) {
    return client.proposeOnce(shard, key, new Jobs.Submit(payload)).join().result();
  }

  /** After a 503, the caller repeats the request with the same key. */
  @ExceptionHandler
  ResponseEntity<String> onFailure(CompletionException e) {
    RaftException failure = RaftException.from(e);
    boolean isUnavailable = failure.isRetryable() || failure.reasonName().equals("HALTED");
    int status = isUnavailable ? 503 : failure.mayHaveEffect() ? 500 : 422;
    return ResponseEntity.status(status)
        .contentType(MediaType.TEXT_PLAIN)
        .body(failure.getMessage());
  }
}
