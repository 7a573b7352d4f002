using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Limits;
using Hive.Api.Tests.Hosting;
using Hive.Queen;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

public sealed class VerbTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string ConfigMaps = "/api/v1/namespaces/default/configmaps";
    private const string Deployments = "/apis/apps/v1/namespaces/default/deployments";

    private const string Deployment = """
        {"metadata":{"name":"NAME"},"spec":{"replicas":2,"selector":{"matchLabels":{"app":"x"}},"template":{"metadata":{"labels":{"app":"x"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
        """;

    [Fact]
    public async Task Custom_resource_definitions_can_be_listed()
    {
        // kubectl reads this list before it reports an unknown kind.
        JsonNode list = await api.GetAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions?limit=500");
        Assert.Equal("CustomResourceDefinitionList", (string?)list["kind"]);
        Assert.Empty(list["items"]!.AsArray());
    }

    [Fact]
    public async Task Put_without_a_resource_version_is_refused_for_kinds_that_need_one()
    {
        const string Classes = "/apis/node.k8s.io/v1/runtimeclasses", Body = """{"metadata":{"name":"versioned"},"handler":"a"}""";
        await api.PutAsync(Classes + "/versioned", Body, HttpStatusCode.NotFound);
        JsonNode made = await api.PostAsync(Classes, Body);
        JsonNode refused = await api.PutAsync(Classes + "/versioned", Body, HttpStatusCode.UnprocessableEntity);
        Assert.Equal("metadata.resourceVersion", (string?)refused["details"]!["causes"]![0]!["field"]);
        await api.PutAsync(Classes + "/versioned", made.ToJsonString());
    }

    [Fact]
    public async Task Resource_version_is_the_revision_of_the_store()
    {
        JsonNode made = await api.PostAsync(ConfigMaps, """{"metadata":{"name":"revision"},"data":{"a":"1"}}""");
        KeyValue kv = api.Queen.Store.Snapshot().Get(Encoding.UTF8.GetBytes("/registry/configmaps/default/revision"))!;
        Assert.Equal(kv.ModRevision.ToString(), (string?)made["metadata"]!["resourceVersion"]);
        Assert.DoesNotContain("resourceVersion", Encoding.UTF8.GetString(kv.Value.Span), StringComparison.Ordinal);
        Assert.Equal(kv.ModRevision.ToString(), (string?)(await api.GetAsync(ConfigMaps + "/revision"))["metadata"]!["resourceVersion"]);
    }

    /// <summary>Lists are put together from stored JSON, single objects are encoded anew: clients must not see a difference.</summary>
    [Theory]
    [InlineData("/api/v1/namespaces/default/configmaps", """{"metadata":{"name":"listed"},"data":{"a":"\u00e9 \"}"}}""")]
    [InlineData("/api/v1/namespaces/default/pods",
        """{"metadata":{"name":"listed"},"spec":{"schedulerName":"none","containers":[{"name":"c","image":"i"}]}}""")]
    [InlineData("/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers",
        """
        {"metadata":{"name":"listed"},"spec":{"maxReplicas":2,"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"x"}}}
        """)]
    public async Task Listed_object_is_the_object_without_its_kind(string path, string body)
    {
        await api.PostAsync(path, body);
        JsonObject alone = (await api.GetAsync(path + "/listed")).AsObject();
        JsonNode listed = (await api.GetAsync(path + "?fieldSelector=metadata.name%3Dlisted"))["items"]![0]!;
        alone.Remove("kind");
        alone.Remove("apiVersion");
        Assert.True(JsonNode.DeepEquals(alone, listed), $"{alone.ToJsonString()}\n{listed.ToJsonString()}");
    }

    [Fact]
    public async Task Update_without_changes_creates_no_revision()
    {
        JsonNode made = await api.PostAsync(ConfigMaps, """{"metadata":{"name":"same"},"data":{"a":"1"}}""");
        JsonNode again = await api.PutAsync(ConfigMaps + "/same", """{"metadata":{"name":"same"},"data":{"a":"1"}}""");
        Assert.Equal((string?)made["metadata"]!["resourceVersion"], (string?)again["metadata"]!["resourceVersion"]);
    }

    [Fact]
    public async Task Dry_run_stores_nothing()
    {
        await api.PostAsync(ConfigMaps + "?dryRun=All", """{"metadata":{"name":"dry"}}""");
        await api.GetAsync(ConfigMaps + "/dry", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Generated_name_is_the_prefix_with_five_letters()
    {
        JsonNode made = await api.PostAsync(ConfigMaps, """{"metadata":{"generateName":"gen-"}}""");
        Assert.Matches("^gen-[a-z0-9]{5}$", (string?)made["metadata"]!["name"]);
    }

    [Fact]
    public async Task Yaml_is_accepted_and_returned()
    {
        await api.PostAsync(ConfigMaps, "metadata:\n  name: yaml\ndata:\n  a: |\n    two\n    lines\n  mode: \"0644\"\n",
            HttpStatusCode.Created, "application/yaml");
        JsonNode text = await api.GetAsync(ConfigMaps + "/yaml", accept: "application/yaml");
        Assert.Contains("  a: |\n    two\n    lines\n", text.ToString(), StringComparison.Ordinal);
        Assert.Contains("mode: \"0644\"", text.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pages_of_a_list_have_one_revision_and_the_number_of_remaining_items()
    {
        await api.PostAsync("/api/v1/namespaces", """{"metadata":{"name":"pages"}}""");
        for (int i = 0; i < 5; i++) await api.PostAsync("/api/v1/namespaces/pages/configmaps", $$$"""{"metadata":{"name":"c{{{i}}}"}}""");
        JsonNode first = await api.GetAsync("/api/v1/namespaces/pages/configmaps?limit=2");
        Assert.Equal(3, (long)first["metadata"]!["remainingItemCount"]!);
        await api.DeleteAsync("/api/v1/namespaces/pages/configmaps/c3");
        JsonNode second =
            await api.GetAsync($"/api/v1/namespaces/pages/configmaps?limit=3&continue={(string)first["metadata"]!["continue"]!}");
        Assert.Equal((string?)first["metadata"]!["resourceVersion"], (string?)second["metadata"]!["resourceVersion"]);
        Assert.Equal(["c2", "c3", "c4"], second["items"]!.AsArray().Select(item => (string)item!["metadata"]!["name"]!));
        Assert.Null(second["metadata"]!["continue"]);
        Assert.Null(second["items"]![0]!["kind"]);
    }

    [Fact]
    public async Task Continue_token_of_a_compacted_revision_gives_expired_and_a_new_token()
    {
        await api.PostAsync("/api/v1/namespaces", """{"metadata":{"name":"expire"}}""");
        for (int i = 0; i < 3; i++) await api.PostAsync("/api/v1/namespaces/expire/configmaps", $$$"""{"metadata":{"name":"c{{{i}}}"}}""");
        JsonNode first = await api.GetAsync("/api/v1/namespaces/expire/configmaps?limit=1");
        await api.PutAsync("/api/v1/namespaces/expire/configmaps/c0", """{"metadata":{"name":"c0"},"data":{"a":"1"}}""");
        await api.Queen.ProposeAsync(new CompactCommand(api.Queen.Store.Revision), CancellationToken.None);
        JsonNode status = await api.GetAsync($"/api/v1/namespaces/expire/configmaps?continue={(string)first["metadata"]!["continue"]!}",
            HttpStatusCode.Gone);
        Assert.Equal("Expired", (string?)status["reason"]);
        JsonNode rest = await api.GetAsync($"/api/v1/namespaces/expire/configmaps?continue={(string)status["metadata"]!["continue"]!}");
        Assert.Equal(["c1", "c2"], rest["items"]!.AsArray().Select(item => (string)item!["metadata"]!["name"]!));
    }

    [Fact]
    public async Task Table_has_columns_and_rows()
    {
        await api.PostAsync(ConfigMaps, """{"metadata":{"name":"table"},"data":{"a":"1","b":"2"}}""");
        JsonNode table = await api.GetAsync(ConfigMaps + "/table", accept: "application/json;as=Table;v=v1;g=meta.k8s.io,application/json");
        Assert.Equal("Table", (string?)table["kind"]);
        Assert.Equal(2, (int)table["rows"]![0]!["cells"]![1]!);
        Assert.Equal("PartialObjectMetadata", (string?)table["rows"]![0]!["object"]!["kind"]);
    }

    [Fact]
    public async Task Generation_changes_only_with_the_spec()
    {
        await api.PostAsync(Deployments, Deployment.Replace("NAME", "generation", StringComparison.Ordinal));
        JsonNode scaled = await api.PutAsync(Deployments + "/generation", Deployment.Replace("NAME", "generation", StringComparison.Ordinal)
            .Replace("\"replicas\":2", "\"replicas\":3", StringComparison.Ordinal));
        Assert.Equal(2, (long)scaled["metadata"]!["generation"]!);
        scaled["status"] = JsonNode.Parse("""{"replicas":3,"observedGeneration":2}""");
        JsonNode reported = await api.PutAsync(Deployments + "/generation/status", scaled.ToJsonString());
        Assert.Equal(2, (long)reported["metadata"]!["generation"]!);
        Assert.Equal(3, (int)reported["status"]!["replicas"]!);
        JsonNode replaced = await api.PutAsync(Deployments + "/generation",
            Deployment.Replace("NAME", "generation", StringComparison.Ordinal));
        Assert.Equal(3, (int)replaced["status"]!["replicas"]!);
    }

    [Fact]
    public async Task Scale_reads_and_changes_the_replicas_of_the_object()
    {
        await api.PostAsync(Deployments, Deployment.Replace("NAME", "scaled", StringComparison.Ordinal));
        JsonNode scale = await api.GetAsync(Deployments + "/scaled/scale");
        Assert.Equal("app=x", (string?)scale["status"]!["selector"]);
        scale["spec"]!["replicas"] = 5;
        await api.PutAsync(Deployments + "/scaled/scale", scale.ToJsonString());
        Assert.Equal(5, (int)(await api.GetAsync(Deployments + "/scaled"))["spec"]!["replicas"]!);
        await api.PutAsync(Deployments + "/scaled/scale", scale.ToJsonString(), HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Deleted_object_stays_until_its_last_finalizer_is_removed()
    {
        await api.PostAsync(ConfigMaps, """{"metadata":{"name":"held","finalizers":["example.com/hold"]}}""");
        JsonNode dying = await api.DeleteAsync(ConfigMaps + "/held");
        Assert.NotNull(dying["metadata"]!["deletionTimestamp"]);
        await api.PutAsync(ConfigMaps + "/held", """{"metadata":{"name":"held"}}""");
        await api.GetAsync(ConfigMaps + "/held", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Terminating_namespace_waits_for_its_finalizer_and_rejects_new_objects()
    {
        await api.PostAsync("/api/v1/namespaces", """{"metadata":{"name":"dying"}}""");
        JsonNode dying = await api.DeleteAsync("/api/v1/namespaces/dying");
        Assert.Equal("Terminating", (string?)dying["status"]!["phase"]);
        JsonNode refused = await api.PostAsync("/api/v1/namespaces/dying/configmaps", """{"metadata":{"name":"c"}}""",
            HttpStatusCode.Forbidden);
        Assert.Equal("NamespaceTerminating", (string?)refused["details"]!["causes"]![0]!["reason"]);
        dying["spec"]!["finalizers"] = new JsonArray();
        await api.PutAsync("/api/v1/namespaces/dying/finalize", dying.ToJsonString());
        await api.GetAsync("/api/v1/namespaces/dying", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Second_delete_of_a_pod_can_only_shorten_its_grace_period()
    {
        const string pods = "/api/v1/namespaces/default/pods";
        await api.PostAsync(pods, """{"metadata":{"name":"graceful"},"spec":{"nodeName":"n1","containers":[{"name":"c","image":"i"}]}}""");
        JsonNode dying = await api.DeleteAsync(pods + "/graceful");
        Assert.Equal(30, (long)dying["metadata"]!["deletionGracePeriodSeconds"]!);
        JsonNode longer = await api.DeleteAsync(pods + "/graceful", """{"gracePeriodSeconds":90}""");
        Assert.Equal(30, (long)longer["metadata"]!["deletionGracePeriodSeconds"]!);
        await api.DeleteAsync(pods + "/graceful", """{"gracePeriodSeconds":0}""");
        await api.GetAsync(pods + "/graceful", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Pod_can_be_bound_only_once()
    {
        const string pods = "/api/v1/namespaces/default/pods";
        await api.PostAsync(pods, """{"metadata":{"name":"bound"},"spec":{"containers":[{"name":"c","image":"i"}]}}""");
        const string binding = """{"metadata":{"name":"bound"},"target":{"kind":"Node","name":"n1"}}""";
        await api.PostAsync(pods + "/bound/binding", binding);
        JsonNode pod = await api.GetAsync(pods + "/bound");
        Assert.Equal("n1", (string?)pod["spec"]!["nodeName"]);
        Assert.Equal("PodScheduled", (string?)pod["status"]!["conditions"]![0]!["type"]);
        Assert.NotEqual(Revision.Zero, api.Queen.Store.Snapshot().Hidden(Encoding.UTF8.GetBytes("node/n1")));
        JsonNode again = await api.PostAsync(pods + "/bound/binding", binding, HttpStatusCode.Conflict);
        Assert.Equal("Operation cannot be fulfilled on pods/binding \"bound\": pod bound is already assigned to node \"n1\"",
            (string?)again["message"]);
    }

    [Fact]
    public async Task Collection_is_deleted_by_selector()
    {
        await api.PostAsync(ConfigMaps, """{"metadata":{"name":"d1","labels":{"gone":"yes"}}}""");
        await api.PostAsync(ConfigMaps, """{"metadata":{"name":"d2"}}""");
        await api.DeleteAsync(ConfigMaps + "?labelSelector=gone%3Dyes");
        await api.GetAsync(ConfigMaps + "/d1", HttpStatusCode.NotFound);
        await api.GetAsync(ConfigMaps + "/d2");
    }

    [Fact]
    public async Task Write_with_a_lost_answer_is_proposed_again_and_happens_once()
    {
        api.Queen.LoseAnswers = 3;
        JsonNode made = await api.PostAsync(ConfigMaps, """{"metadata":{"name":"lost"}}""");
        KeyValue kv = api.Queen.Store.Snapshot().Get(Encoding.UTF8.GetBytes("/registry/configmaps/default/lost"))!;
        Assert.Equal(1, kv.Version);
        Assert.Equal(kv.ModRevision.ToString(), (string?)made["metadata"]!["resourceVersion"]);
    }

    [Fact]
    public async Task Without_a_leader_only_local_reads_succeed()
    {
        var impatient = new ApiFixture { Limits = new ApiLimits { WriteTimeout = TimeSpan.FromSeconds(1) } };
        await impatient.InitializeAsync();
        try
        {
            await impatient.PostAsync(ConfigMaps, """{"metadata":{"name":"leaderless"}}""");
            impatient.Queen.Fault = QueenCode.NoLeader;
            JsonNode status = await impatient.GetAsync(ConfigMaps + "/leaderless", HttpStatusCode.ServiceUnavailable);
            Assert.Equal("ServiceUnavailable", (string?)status["reason"]);
            await impatient.GetAsync(ConfigMaps + "/leaderless?resourceVersion=0");
        }
        finally
        {
            await impatient.DisposeAsync();
        }
    }

    [Fact]
    public async Task Read_of_a_future_version_waits_and_then_fails()
    {
        JsonNode status = await api.GetAsync(ConfigMaps + "?resourceVersion=99999999", HttpStatusCode.GatewayTimeout);
        Assert.Equal("ResourceVersionTooLarge", (string?)status["details"]!["causes"]![0]!["reason"]);
    }

    [Fact]
    public async Task Pod_gets_the_priority_of_its_class()
    {
        await api.PostAsync("/apis/scheduling.k8s.io/v1/priorityclasses",
            """{"metadata":{"name":"urgent"},"value":1000,"preemptionPolicy":"Never"}""");
        string Pod(string name, string spec) =>
            $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"containers":[{"name":"c","image":"i"}],{{{spec}}} }}""";
        JsonNode made = await api.PostAsync("/api/v1/namespaces/default/pods", Pod("urgent", "\"priorityClassName\":\"urgent\""));
        Assert.Equal((1000, "Never"), ((int)made["spec"]!["priority"]!, (string?)made["spec"]!["preemptionPolicy"]));
        JsonNode refused = await api.PostAsync("/api/v1/namespaces/default/pods", Pod("odd", "\"priorityClassName\":\"odd\""),
            HttpStatusCode.Forbidden);
        Assert.EndsWith("is forbidden: no PriorityClass with name odd was found", (string?)refused["message"], StringComparison.Ordinal);
    }
}
