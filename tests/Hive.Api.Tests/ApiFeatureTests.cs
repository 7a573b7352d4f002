using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Admission of the kinds and fields that Kubernetes 1.34 has added.</summary>
public sealed class ApiFeatureTests : IAsyncLifetime
{
    private const string Space = "/api/v1/namespaces/default", Pods = Space + "/pods";
    private const string Claims = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims";
    private const string Merge = "application/merge-patch+json";

    private static readonly string Limited = Body("""{"resources":{"limits":{"cpu":"2"}},"containers":[{"name":"c","image":"x"}]}""");

    private readonly ApiFixture _api = new();

    public Task InitializeAsync() => _api.InitializeAsync();

    public Task DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task New_kinds_and_fields_wait_for_the_last_older_queen()
    {
        await _api.StopServerAsync();
        _api.Queen.Level = FormatLevel.Authors;
        await _api.StartServerAsync();
        await RefusedAsync(Pods, Limited, "spec.resources can be used once every queen");
        await RefusedAsync(Claims, Body("{}"), "the kind ResourceClaim can be used once every queen");

        _api.Queen.Level = FormatLevel.Kubernetes34;

        await _api.PostAsync(Pods, Limited);
        await _api.PostAsync(Claims, Body("{}"));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("?propagationPolicy=Background", false)]
    public async Task Deleted_ReplicationController_warns_only_without_a_policy(string query, bool warns)
    {
        const string Controllers = Space + "/replicationcontrollers";
        using var body = new StringContent("""
            {"metadata":{"name":"r"},"spec":{"template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
            """, Encoding.UTF8, "application/json");
        using HttpResponseMessage created = await _api.Admin.PostAsync(Controllers, body);

        using HttpResponseMessage deleted = await _api.Admin.DeleteAsync($"{Controllers}/r{query}");

        Assert.Equal(HttpStatusCode.OK, deleted.StatusCode);
        Assert.Equal(warns, $"{deleted.Headers}".Contains("set propagationPolicy=Background to remove them", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("not_valid", FormatLevel.Sessions)]
    [InlineData("valid", FormatLevel.Kubernetes34)]
    public async Task Dropped_field_gets_a_warning(string name, FormatLevel level)
    {
        await _api.StopServerAsync();
        _api.Queen.Level = level;
        await _api.StartServerAsync();
        using var body = new StringContent(
            Body($$"""{"hostnameOverride":"{{name}}","containers":[{"name":"c","image":"x"}]}"""), Encoding.UTF8, "application/json");

        using HttpResponseMessage answer = await _api.Admin.PostAsync(Pods + "?fieldValidation=Strict", body);

        Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
        Assert.Null(JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["spec"]!["hostnameOverride"]);
        Assert.Contains("spec.hostnameOverride: dropped", Assert.Single(answer.Headers.GetValues("Warning")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Quotas_and_limit_ranges_count_the_amounts_of_a_pod()
    {
        await _api.PostAsync($"{Space}/resourcequotas", Body("""{"hard":{"limits.cpu":"3"}}"""));
        await _api.PostAsync(Pods, Limited);
        await RefusedAsync(Pods, Limited, "used: limits.cpu=2");

        await _api.PostAsync($"{Space}/limitranges", Body("""{"limits":[{"type":"Pod","max":{"cpu":"1"}}]}"""));
        await RefusedAsync(Pods, Limited, "maximum cpu usage per Pod is 1, but limit is 2");
    }

    [Fact]
    public async Task Pod_with_only_its_own_request_of_processor_time_does_not_escape_a_quota_of_memory()
    {
        await _api.PostAsync($"{Space}/resourcequotas", Body("""{"hard":{"limits.memory":"100Mi"}}"""));

        await RefusedAsync($"{Space}/pods", Body("""{"resources":{"requests":{"cpu":"1m"}},"containers":[{"name":"c","image":"i"}]}"""),
            "must specify limits.memory for: c");
    }

    [Fact]
    public async Task Quota_of_an_attributes_class_counts_only_its_claims()
    {
        string gold = Body("""
            {"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}},"volumeAttributesClassName":"gold"}
            """);
        await _api.PostAsync($"{Space}/resourcequotas", Body("""
            {"hard":{"persistentvolumeclaims":"1"},
             "scopeSelector":{"matchExpressions":[{"scopeName":"VolumeAttributesClass","operator":"In","values":["gold"]}]}}
            """));

        await _api.PostAsync($"{Space}/persistentvolumeclaims", gold.Replace("gold", "tin", StringComparison.Ordinal));
        await _api.PostAsync($"{Space}/persistentvolumeclaims", gold);
        await RefusedAsync($"{Space}/persistentvolumeclaims", gold, "exceeded quota");
    }

    [Fact]
    public async Task Claim_of_devices_needs_a_label_for_admin_access_and_room_in_the_quota()
    {
        string claim = Body("""{"devices":{"requests":[{"name":"a","exactly":{"deviceClassName":"gpu","count":2,"adminAccess":true}}]}}""");
        await _api.PostAsync($"{Space}/resourcequotas", Body("""{"hard":{"gpu.deviceclass.resource.k8s.io/devices":"3"}}"""));
        await _api.PostAsync(Claims, claim, HttpStatusCode.UnprocessableEntity);

        await _api.PatchAsync(Space, """{"metadata":{"labels":{"resource.kubernetes.io/admin-access":"true"}}}""", Merge);

        await _api.PostAsync(Claims, claim);
        await RefusedAsync(Claims, claim, "exceeded quota");
    }

    [Fact]
    public async Task Baseline_refuses_the_host_of_a_probe_unless_an_earlier_version_is_named()
    {
        string pod = Body("""{"containers":[{"name":"c","image":"x","livenessProbe":{"tcpSocket":{"host":"localhost","port":80}}}]}""");
        await _api.PatchAsync(Space, """{"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"baseline"}}}""", Merge);
        await RefusedAsync(Pods, pod, "probe or lifecycle host");

        await _api.PatchAsync(Space, """{"metadata":{"labels":{"pod-security.kubernetes.io/enforce-version":"v1.33"}}}""", Merge);

        await _api.PostAsync(Pods, pod);
    }

    [Fact]
    public async Task Token_request_for_an_earlier_account_of_that_name_is_a_conflict()
    {
        await _api.PostAsync($"{Space}/serviceaccounts", """{"metadata":{"name":"a"}}""");
        await _api.PostAsync($"{Space}/serviceaccounts/a/token", """{"metadata":{"uid":"earlier"},"spec":{}}""", HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Raw_json_has_a_named_schema()
    {
        JsonNode entry = (await _api.GetAsync("/openapi/v2"))["definitions"]!["io.k8s.apimachinery.pkg.apis.meta.v1.ManagedFieldsEntry"]!;
        Assert.EndsWith(".FieldsV1", (string?)entry["properties"]!["fieldsV1"]!["$ref"], StringComparison.Ordinal);
    }

    private static string Body(string spec) => $$"""{"metadata":{"generateName":"a-"},"spec":{{spec}}}""";

    private async Task RefusedAsync(string path, string body, string reason) =>
        Assert.Contains(reason, (string?)(await _api.PostAsync(path, body, HttpStatusCode.Forbidden))["message"], StringComparison.Ordinal);
}
