package org.opensearch.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.opensearch.client.Client;
import org.opensearch.client.node.NodeClient;
import org.opensearch.cluster.metadata.IndexNameExpressionResolver;
import org.opensearch.cluster.node.DiscoveryNodes;
import org.opensearch.common.settings.*;
import org.opensearch.core.rest.RestStatus;
import org.opensearch.core.xcontent.XContentBuilder;
import org.opensearch.jobscheduler.spi.*;
import org.opensearch.jobscheduler.spi.schedule.*;
import org.opensearch.plugins.*;
import org.opensearch.rest.*;

/**
 * Stands in for Index State Management, which Maven Central lacks. It lists the policies in /snap/policies.json, and records which
 * one an index gets. Its document `snapshots` is a job of the real Job Scheduler, which takes snapshots while /snap/armed exists.
 */
public class IsmStandInPlugin extends Plugin implements ActionPlugin, JobSchedulerExtension {
  private static final Map<String, Object> ATTACHED = new ConcurrentHashMap<>();
  private static volatile Client client;

  @Override public List<Setting<?>> getSettings() {
    return List.of(
        Setting.boolSetting("plugins.index_state_management.enabled", true, Setting.Property.NodeScope, Setting.Property.Dynamic),
        Setting.boolSetting("index.plugins.index_state_management.auto_manage", true, Setting.Property.IndexScope, Setting.Property.Dynamic),
        Setting.boolSetting("index.opendistro.index_state_management.auto_manage", true, Setting.Property.IndexScope, Setting.Property.Dynamic));
  }

  @Override public Collection<Object> createComponents(Client nodeClient, org.opensearch.cluster.service.ClusterService cluster,
      org.opensearch.threadpool.ThreadPool threads, org.opensearch.watcher.ResourceWatcherService watcher,
      org.opensearch.script.ScriptService scripts, org.opensearch.core.xcontent.NamedXContentRegistry contents,
      org.opensearch.env.Environment environment, org.opensearch.env.NodeEnvironment node,
      org.opensearch.core.common.io.stream.NamedWriteableRegistry writeables, IndexNameExpressionResolver resolver,
      Supplier<org.opensearch.repositories.RepositoriesService> repositories) {
    client = nodeClient;
    return List.of();
  }

  @Override public List<RestHandler> getRestHandlers(Settings settings, RestController controller, ClusterSettings cluster,
      IndexScopedSettings index, SettingsFilter filter, IndexNameExpressionResolver resolver, Supplier<DiscoveryNodes> nodes) {
    return List.of(new Api());
  }

  @Override public String getJobType() { return "lab"; }
  @Override public String getJobIndex() { return ".opendistro-ism-config"; }
  @Override public ScheduledJobParser getJobParser() { return (parser, id, version) -> id.equals("snapshots") ? new Job() : null; }
  @Override public ScheduledJobRunner getJobRunner() {
    return (job, context) -> {
      if (Files.exists(Path.of("/snap/armed"))) {
        client.admin().cluster().prepareCreateSnapshot("nightly", "job-" + System.nanoTime()).setIndices("books").execute();
      }
    };
  }

  private static class Api extends BaseRestHandler {
    @Override public String getName() { return "ism"; }
    @Override public List<Route> routes() {
      return List.of(new Route(RestRequest.Method.GET, "/_plugins/_ism/{operation}"),
          new Route(RestRequest.Method.POST, "/_plugins/_ism/{operation}/{indexes}"));
    }
    @Override protected RestChannelConsumer prepareRequest(RestRequest request, NodeClient unused) throws java.io.IOException {
      request.param("size");
      String operation = request.param("operation");
      String[] indexes = request.param("indexes", "").split(",");
      Object policy = request.hasContent() ? request.contentParser().map().get("policy_id") : null;
      Path file = Path.of("/snap/policies.json");
      String policies = Files.exists(file) ? Files.readString(file) : "{\"policies\": []}";
      if (operation.equals("policies")) {
        return channel -> channel.sendResponse(new BytesRestResponse(RestStatus.OK, "application/json", policies));
      }
      if (policy != null && !policies.contains("\"_id\": \"" + policy + "\"")) {
        throw new org.opensearch.OpenSearchStatusException("Could not find policy=" + policy, RestStatus.NOT_FOUND);
      }
      for (String index : indexes) {
        if (policy == null) ATTACHED.remove(index); else ATTACHED.put(index, policy);
      }
      Map<String, Object> answer = operation.equals("explain") ? ATTACHED : Map.of("updated_indices", indexes.length);
      return channel -> channel.sendResponse(new BytesRestResponse(RestStatus.OK, channel.newBuilder().map(answer)));
    }
  }

  /** Due ten times a second. */
  private static class Job implements ScheduledJobParameter {
    @Override public String getName() { return "snapshots"; }
    @Override public Instant getLastUpdateTime() { return Instant.EPOCH; }
    @Override public Instant getEnabledTime() { return Instant.EPOCH; }
    @Override public boolean isEnabled() { return true; }
    @Override public XContentBuilder toXContent(XContentBuilder builder, Params params) { return builder; }
    @Override public Schedule getSchedule() {
      return new IntervalSchedule(Instant.EPOCH, 1, ChronoUnit.MINUTES) {
        @Override public Instant getNextExecutionTime(Instant last) { return Instant.now().plusMillis(100); }
      };
    }
  }
}
