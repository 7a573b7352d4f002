using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects.Yaml;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>
/// Runs <c>mutations.yaml</c> on an API server. A case is a policy with the expressions <c>apply</c>
/// and <c>patch</c>, and with further fields in <c>spec</c> and <c>binding</c>. <c>refused</c> names the
/// field for which the server refuses the policy. Each other key is a field of the answer to a new
/// pod, with the expected status code and value.
/// </summary>
/// <param name="version">The version in which the server has mutating policies.</param>
internal sealed class MutationCases(HttpClient server, string version)
{
    private const string Space = "/api/v1/namespaces/mutations";
    private static readonly string[] Inputs = ["apply", "patch", "spec", "binding", "refused"];

    private readonly string _group = $"/apis/admissionregistration.k8s.io/{version}";
    private readonly List<string> _wrong = [];

    public async Task CheckAsync()
    {
        using var file = new StreamReader(typeof(MutationCases).Assembly.GetManifestResourceStream("mutations.yaml")!);
        JsonObject cases = Yaml(await file.ReadToEndAsync());
        await PostAsync("/api/v1/namespaces", Yaml("metadata: {name: mutations}"));
        await PostAsync($"{Space}/serviceaccounts", Yaml("metadata: {name: default}"));
        await PostAsync($"{Space}/configmaps", Yaml("{metadata: {name: one, labels: {a: b}}, data: {host: one}}"));
        await PostAsync($"{Space}/configmaps", Yaml("metadata: {name: two, labels: {a: b}}"));
        foreach (var (name, one) in cases) await InstallAsync(name, one!);
        await Poll.UntilAsync(async () => (await TryPodAsync("last")).Body["spec"]?["hostname"] is not null, "the last policy works");
        foreach (var (name, one) in cases) await CompareAsync(name, one!.AsObject());
        Assert.True(_wrong.Count == 0, string.Join('\n', _wrong));
    }

    private async Task InstallAsync(string name, JsonNode one)
    {
        JsonObject spec = Yaml("""
            reinvocationPolicy: Never
            matchConstraints: {resourceRules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]}
            """);
        var mutations = new JsonArray();
        if (one["apply"] is { } apply) mutations.Add(Mutation("ApplyConfiguration", "applyConfiguration", apply));
        if (one["patch"] is { } patch) mutations.Add(Mutation("JSONPatch", "jsonPatch", patch));
        spec["mutations"] = mutations;
        (_, JsonNode answer) = await PostAsync($"{_group}/mutatingadmissionpolicies", Named(name, spec, one["spec"]));
        if (ClientRequests.ValueAt(answer, "details/causes/0/field") != (string?)one["refused"]) _wrong.Add($"{name}: {answer["message"]}");
        JsonObject binding = Yaml($$"""{policyName: {{name}}, matchResources: {objectSelector: {matchLabels: {case: {{name}} } } } }""");
        Assert.Equal(201, (await PostAsync($"{_group}/mutatingadmissionpolicybindings", Named(name, binding, one["binding"]))).Code);
    }

    private async Task CompareAsync(string name, JsonObject one)
    {
        (int code, JsonNode body) = await TryPodAsync(name);
        foreach (var (field, expected) in one.Where(pair => !Inputs.Contains(pair.Key)))
        {
            string answer = $"{code} {ClientRequests.ValueAt(body, field)}".TrimEnd();
            if (answer != $"{expected}") _wrong.Add($"{name}: {field} is {answer} instead of {expected}. {body["message"]}");
        }
    }

    private Task<(int Code, JsonNode Body)> TryPodAsync(string name) => PostAsync($"{Space}/pods?dryRun=All", Yaml($$"""
        metadata: {generateName: p-, labels: {case: {{name}} } }
        spec: {containers: [{name: c, image: i, env: [{name: A, value: "1"}]}]}
        """));

    private async Task<(int Code, JsonNode Body)> PostAsync(string path, JsonObject body)
    {
        using var content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        using HttpResponseMessage answer = await server.PostAsync(path, content);
        return ((int)answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync())!);
    }

    private static JsonObject Mutation(string type, string field, JsonNode expression) =>
        new() { ["patchType"] = type, [field] = new JsonObject { ["expression"] = $"{expression}" } };

    private static JsonObject Named(string name, JsonObject spec, JsonNode? more)
    {
        foreach (var (field, value) in more as JsonObject ?? []) spec[field] = value?.DeepClone();
        return new() { ["metadata"] = new JsonObject { ["name"] = name }, ["spec"] = spec };
    }

    private static JsonObject Yaml(string text) =>
        YamlReader.Read(text, new YamlBounds(Nodes: 10_000, Depth: 32, Characters: 1 << 20)).Documents[0]!.AsObject();
}
