// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import dev.balsa.remote.Protocol;
import dev.balsa.remote.RemoteClient;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Lazy;

/** Provides the client through which any host reaches any shard. */
@NullMarked
@AutoConfiguration(after = BalsaAutoConfiguration.class)
@ConditionalOnBean({RemoteFactory.class, ShardedService.class})
final class ClientAutoConfiguration {
  /**
   * Lazy, so that an application that does not inject it needs no remote port. It is closed before
   * the shards, whose sessions it ends.
   */
  @Bean
  @Lazy
  @DependsOn("balsaShards")
  @ConditionalOnMissingBean(RemoteClient.class)
  @SuppressWarnings("unchecked") // Spring infers the type arguments from the injection point
  <C, R, Q, A> RemoteClient<C, R, Q, A> balsaRemoteClient(
      ShardedService<?, ?, ?> service, RemoteFactory remote) {
    if (service.protocol == null) {
      throw new IllegalStateException(
          "a RemoteClient needs a service that serves commands; use ShardedService.of(protocol, machines, queries)");
    }
    return remote.client((Protocol<C, R, Q, A>) service.protocol);
  }
}
