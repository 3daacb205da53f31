// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.jobs;

import dev.balsa.spring.ShardedService;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** One host of the job queue. */
@NullMarked
@SpringBootApplication
public class JobsApplication {
  public static void main(String[] args) {
    SpringApplication.run(JobsApplication.class, args);
  }

  @Bean
  ShardedService<Jobs.Command, Jobs.Result, JobQueue> jobs() {
    return ShardedService.of(Jobs.PROTOCOL, shard -> new JobQueue(), JobQueue::count)
        .with(shards -> shards.supportedVersion(JobQueue.VERSION));
  }
}
