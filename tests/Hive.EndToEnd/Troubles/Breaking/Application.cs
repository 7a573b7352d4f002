using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.EndToEnd.World;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.TestKit;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>The objects of <c>application.yaml</c> in the namespace of one seed.</summary>
internal sealed class Application(KubernetesClient client, int seed, Pace pace, CancellationToken cancellation)
{
    private static readonly string Manifests =
        File.ReadAllText(Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Troubles", "Breaking", "application.yaml"));

    public string Space => $"{NamespaceOf(seed)["metadata"]!["name"]}";

    private JsonObject[] Objects => Parse(Manifests.Replace("SPACE", Space, StringComparison.Ordinal)
        .Replace("PATIENCE", $"{pace.Call.TotalSeconds}", StringComparison.Ordinal));

    private JsonObject[] Served => [.. Objects.Where(one => $"{one["kind"]}" != "CronJob")];

    public static JsonObject NamespaceOf(int seed) => Parse(TroubleCatalog.Object("v1", "Namespace", $"seed-{seed}"))[0];

    public static JsonObject[] Parse(string yaml) =>
        [.. YamlReader.Read(yaml, new YamlBounds(100_000, 100, 1 << 20)).Documents.OfType<JsonObject>()];

    public static KindDefinition KindOf(JsonObject value) => KindCatalog.BuiltIn.Stored.Single(kind => kind.Kind == $"{value["kind"]}");

    /// <summary>Creates the CronJob, or all other objects. A run before the database is up would fail.</summary>
    public async Task CreateAsync(bool cronJob)
    {
        foreach (JsonObject value in Objects.Prepend(NamespaceOf(seed)).Where(one => $"{one["kind"]}" == "CronJob" == cronJob))
        {
            await MustWriteAsync(new Change(null, value, "created"));
        }
    }

    /// <summary>Makes the first change of the seed that the API server finds valid.</summary>
    public async Task<Change> ChangeAsync()
    {
        var changes = new Changes(Objects, seed);
        while (true)
        {
            Change change = changes.Next();

            // Only a trial that awaits Jobs has created the CronJob.
            if (!pace.AwaitsJobs && $"{change.Target["kind"]}" == "CronJob") continue;
            ApiAnswer answer = await WriteAsync(change);
            if (answer.Ok) return change;
            if (answer.Code is not (400 or 403 or 422)) throw new InvalidOperationException($"{change}: {answer.Message}");
        }
    }

    /// <summary>Creates the objects with the seed's first valid change of one of them. There is no CronJob.</summary>
    public async Task<Change> CreateChangedAsync()
    {
        await MustWriteAsync(new Change(null, NamespaceOf(seed), "created"));
        var changes = new Changes(Served, seed);
        while (true)
        {
            Change change = changes.Next();
            if (change.Before is null || !KindOf(change.Target).Namespaced || change.MovesHost) continue;
            if (change.After is not null && !(await WriteAsync(change with { Before = null })).Ok) continue;
            foreach (JsonObject other in Unchanged(change)) await MustWriteAsync(new Change(null, other, "created"));
            return change;
        }
    }

    /// <summary>Deletes all objects, and creates them again, with or without the change.</summary>
    public async Task CreateAgainAsync(Change change, bool isCorrected)
    {
        JsonObject[] all = [.. Unchanged(change).Append(change.After).OfType<JsonObject>()];
        foreach (JsonObject value in all) await MustWriteAsync(new Change(value, null, "deleted"));
        await client.UntilAsync($"/api/v1/namespaces/{Space}/pods", pods => !pods.Items().Any(), "the pods are gone");
        foreach (JsonObject value in isCorrected ? Served : all)
        {
            await Poll.UntilAsync(async () => (await WriteAsync(new Change(null, value, "created"))).Ok, "the deleted object is gone");
        }
    }

    public Task DeleteAsync() => WriteAsync(new Change(NamespaceOf(seed), null, "deleted"));

    public async Task<JsonNode[]> BatchAsync(string resource) =>
        [.. (await ReadAsync($"/apis/batch/v1/namespaces/{Space}/{resource}")).Items()];

    public async Task<long> RevisionAsync() => long.Parse(
        $"{(await ReadAsync($"/api/v1/namespaces/{Space}/limitranges"))["metadata"]!["resourceVersion"]}", provider: null);

    public async Task<Told[]> WhyAsync() =>
        [.. (await ReadAsync($"/hive/v1/why?namespace={Space}"))["diagnoses"]!.AsArray().Select(one => new Told(one!))];

    private IEnumerable<JsonObject> Unchanged(Change change) => Served.Where(one => !JsonNode.DeepEquals(one, change.Before));

    private async Task MustWriteAsync(Change change)
    {
        ApiAnswer answer = await WriteAsync(change);
        if (!answer.Ok) throw new InvalidOperationException(answer.Message);
    }

    private Task<JsonNode> ReadAsync(string path) => client.UntilAsync(path, _ => true, "it answers");

    private Task<ApiAnswer> WriteAsync(Change change)
    {
        KindDefinition kind = KindOf(change.Target);
        string within = kind.Namespaced ? $"/namespaces/{Space}" : "";
        string all = $"/{(kind.Group.Length == 0 ? "api" : "apis")}/{kind.ApiVersion}{within}/{kind.Plural}";
        string path = $"{all}/{change.Target["metadata"]!["name"]}";
        return change.Before is null ? client.CreateAsync(all, change.Target, cancellation)
            : change.After is null ? client.DeleteAsync(path, null, cancellation)
            : client.PatchAsync(path, change.Patch, KubernetesClient.MergePatch, cancellation);
    }
}

/// <summary>A diagnosis of <c>hive why</c>.</summary>
internal sealed record Told(JsonNode Json)
{
    public string Id => $"{Json["id"]}";

    public bool IsRed => $"{Json["severity"]}" != "warning";

    public bool IsCalledMended => $"{Json["remedy"]}" == "Wait for the next try.";

    public string Cause => string.Join("; ", Json["evidence"]!.AsArray().Prepend(Json["cause"]));

    /// <summary>The undo, or the command at the end of the remedy. Null if the remedy has only words.</summary>
    public string? Command => Undo ?? ($"{Json["remedy"]}".Split(": hive ", 2) is [_, var words] ? $"hive {words}" : null);

    public long? Blamed => (long?)Json["since"]?["revision"];

    /// <summary>An undo that needs two commands stands in the remedy.</summary>
    public string? Undo => (string?)Json["undo"]?["command"] ?? $"{Json["remedy"]}".Split("needs a second step: ").ElementAtOrDefault(1);

    public override string ToString() => $"{(IsRed ? "failure" : "warning")} {Id} {Json["summary"]}; {Json["cause"]}; "
        + $"since: {Json["since"]?["text"]}; undo: {Undo}; {string.Join("; ", Json["evidence"]!.AsArray())}";
}
