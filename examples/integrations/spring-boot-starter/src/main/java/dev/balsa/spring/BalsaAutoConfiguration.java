// SPDX-License-Identifier: Apache-2.0
package dev.balsa.spring;

import static dev.balsa.server.settings.SettingException.naming;
import static dev.balsa.server.settings.SettingException.require;

import dev.balsa.micrometer.BalsaMetrics;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.CallTracer;
import dev.balsa.remote.RemoteServer;
import dev.balsa.server.host.BackupSchedule;
import dev.balsa.server.host.HostFactory;
import dev.balsa.server.host.HostHealth;
import dev.balsa.server.host.PodAdmission;
import dev.balsa.server.host.RemoteFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.function.SingletonSupplier;

/**
 * Starts a {@link RaftHost} for the application's {@link GroupService} or {@link ShardedService}.
 *
 * <p>The host is a bean like a connection pool: it starts before the beans that use it and before
 * the web server, and closes after them. The start does not wait for a quorum.
 */
@NullMarked
@AutoConfiguration(before = ApplicationAvailabilityAutoConfiguration.class)
@Conditional(Switch.Enabled.class)
@EnableConfigurationProperties(BalsaProperties.class)
@Import({PropertySyntax.class, Boot3Health.class, Boot4Health.class, Tracing.class})
public final class BalsaAutoConfiguration {
  BalsaAutoConfiguration() {}

  @Bean
  PortBundles balsaPortBundles(
      BalsaProperties properties,
      ObjectProvider<SslBundles> sslBundles,
      List<BalsaCustomizer> customizers) {
    return new PortBundles(properties, sslBundles::getObject, !customizers.isEmpty());
  }

  /**
   * Depends on the service, so that Spring destroys the beans that state machines use after the
   * host.
   */
  @Bean
  HostFactory balsaHostFactory(
      BalsaProperties properties,
      ConfigurableEnvironment environment,
      List<GroupService<?, ?>> groups,
      List<ShardedService<?, ?, ?>> sharded,
      PortBundles bundles,
      ObjectProvider<CallTracer> tracers,
      List<BalsaCustomizer> customizers) {
    PropertyNames.check(environment);
    int services = groups.size() + sharded.size();
    require(
        services == 1,
        "balsa.enabled",
        "needs one bean of type GroupService or ShardedService, but found "
            + services
            + "; declare one, or set this to false");
    CallTracer tracer = tracers.getIfUnique();
    HostFactory factory =
        new HostFactory(
            properties.toSettings(),
            bundles.peer,
            transport -> customizers.forEach(customizer -> customizer.transport(transport)),
            host -> {
              if (tracer != null) {
                host.options(options -> options.tracer(tracer));
              }
              customizers.forEach(customizer -> customizer.host(host));
            });
    // Now, and with the umask's permissions, because the application may keep its own files there.
    Path directory = factory.layout().root();
    if (!Files.isDirectory(directory)) {
      naming("balsa.data-dir", () -> Files.createDirectories(directory));
    }
    return factory;
  }

  @Bean
  RemoteFactory balsaRemoteFactory(
      BalsaProperties properties,
      HostFactory host,
      PortBundles bundles,
      List<BalsaCustomizer> customizers) {
    return new RemoteFactory(
        properties.toSettings(),
        host,
        bundles.remote,
        customizers.stream().<Consumer<RemoteServer.Builder>>map(each -> each::remote).toList());
  }

  /** After the remote port's checks, so that a mistake there creates no log. */
  @Bean
  @Lazy(false)
  @DependsOn("balsaRemoteFactory")
  RaftHost balsaHost(HostFactory factory, List<ShardedService<?, ?, ?>> sharded)
      throws IOException {
    return factory.start(!sharded.isEmpty());
  }

  @Bean
  @ConditionalOnMissingBean(ApplicationAvailability.class)
  @Conditional(Switch.Probes.class)
  ApplicationAvailabilityBean applicationAvailability(ObjectProvider<HostHealth> health) {
    return new HostAvailability(SingletonSupplier.of(() -> health.getObject())::obtain);
  }

  @Bean
  BalsaMetrics balsaMetrics(
      RaftHost host, HostFactory factory, ObjectProvider<Shards<?, ?, ?>> shards) {
    BalsaMetrics.Builder metrics = factory.metrics(host);
    shards.ifAvailable(metrics::shards);
    BalsaMetrics built = metrics.build();
    built.include(factory::visitMetrics);
    return built;
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBean(GroupService.class)
  @Lazy(false)
  static class OneGroup {
    /** Closed with its host. */
    @Bean(destroyMethod = "")
    <C, R> RaftNode<Applied<R>> balsaNode(
        RaftHost host,
        HostFactory factory,
        GroupService<C, R> service,
        RemoteFactory remote,
        BeanFactory beans)
        throws IOException {
      RaftNode<Applied<R>> node =
          BuildRefusal.around(beans, () -> factory.startGroup(host, service.machine));
      remote.advertiseIn(node);
      return node;
    }

    @Bean
    <C, R> TypedClient<C, R> balsaClient(
        GroupService<C, R> service, RaftNode<Applied<R>> balsaNode) {
      return service.client.apply(balsaNode);
    }

    @Bean
    @SuppressWarnings("unchecked") // Spring infers the machine's type from the injection point
    <C, R, M extends TypedMachine<C, R>> TypedGroup<C, R, M> balsaTypedGroup(
        GroupService<C, R> service, RaftNode<Applied<R>> balsaNode) {
      return TypedGroup.of(balsaNode, (M) service.machine);
    }

    @Bean
    <C, R> RemoteLifecycle balsaGroupServer(
        RemoteFactory remote,
        BalsaMetrics balsaMetrics,
        GroupService<C, R> service,
        RaftNode<Applied<R>> balsaNode) {
      return new RemoteLifecycle(remote, balsaMetrics, () -> service.server.apply(balsaNode));
    }

    @Bean
    PodAdmission balsaGroupAdmission(HostFactory factory, RaftNode<?> balsaNode) {
      return new PodAdmission(factory, balsaNode, null);
    }

    @Bean
    BackupSchedule balsaBackupSchedule(HostFactory factory, RaftNode<?> balsaNode) {
      return factory.startBackups(balsaNode);
    }

    @Bean
    HostHealth balsaGroupHealth(HostFactory factory, RaftNode<?> balsaNode) {
      return factory.health(balsaNode, null);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBean(ShardedService.class)
  @Lazy(false)
  static class Sharded {
    @Bean
    <C, R, M extends TypedMachine<C, R>> Shards<C, R, M> balsaShards(
        RaftHost host,
        HostFactory factory,
        ShardedService<C, R, M> service,
        RemoteFactory remote,
        BeanFactory beans)
        throws IOException {
      Shards.Builder<C, R, M> builder = service.shards.apply(host);
      remote.advertised().ifPresent(builder::clientAddress);
      factory.conversion().configure(host, builder);
      return BuildRefusal.around(beans, builder::start);
    }

    @Bean
    <C, R, M extends TypedMachine<C, R>> RemoteLifecycle balsaShardsServer(
        RemoteFactory remote,
        BalsaMetrics balsaMetrics,
        RaftHost host,
        ShardedService<C, R, M> service,
        Shards<C, R, M> shards) {
      return new RemoteLifecycle(remote, balsaMetrics, () -> service.server.apply(host, shards));
    }

    @Bean
    PodAdmission balsaShardsAdmission(HostFactory factory, Shards<?, ?, ?> shards) {
      return new PodAdmission(factory, shards.catalog(), shards);
    }

    @Bean
    HostHealth balsaShardsHealth(HostFactory factory, Shards<?, ?, ?> shards) {
      return factory.health(shards.catalog(), shards);
    }
  }
}
