using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Operations.Verdicts;
using Hive.Timeline;
using ResourceCatalog = Hive.Client.Kubernetes.ResourceCatalog;

namespace Hive.Commands.Applying;

/// <summary>Whether an apply only pretends, and who checks the objects then.</summary>
internal enum DryRun { None, Client, Server }

/// <summary>
/// Changes the cluster's objects to match manifests, with the requests of <c>kubectl apply</c>. The
/// last applied manifest is stored in an annotation, so that a field removed from the file is also
/// removed from the object.
/// </summary>
/// <param name="givenNamespace">The namespace on the command line. A manifest must not name another one.</param>
/// <param name="output">Gets one line for each object that was applied.</param>
internal sealed class ManifestApplier(CommandContext context, string? givenNamespace, TextWriter output, DryRun dryRun = DryRun.None)
{
    /// <summary>Maximum number of attempts after conflicts with other clients.</summary>
    private const int Tries = 5;

    /// <summary>How often, and after which pause, a kind is looked for whose definition this apply has stored.</summary>
    private const int DefinitionLooks = 40;
    private static readonly TimeSpan DefinitionPause = TimeSpan.FromMilliseconds(250);

    private readonly HashSet<string> _definedKinds = new(StringComparer.Ordinal);
    private ResourceCatalog? _catalog;

    /// <summary>Gets each object that was applied, with its changed fields.</summary>
    public List<AppliedObject>? Applied { get; init; }

    /// <summary>The objects that the server has accepted, changed or not.</summary>
    public List<WaitTarget> Written { get; } = [];

    public bool ShowsWarnings { get; init; } = true;

    private string Query => "?fieldManager=hive-apply&fieldValidation=Strict" + (dryRun == DryRun.Server ? "&dryRun=All" : "");

    /// <summary>Applies all manifests, also after one was refused. Returns 0 if none was.</summary>
    public async Task<int> ApplyAsync(IReadOnlyList<Manifest> manifests, CancellationToken cancellation)
    {
        int code = 0;
        foreach (Manifest manifest in manifests) code = Math.Max(code, await ApplyAsync(manifest, cancellation));
        return code;
    }

    private static int Skip(Manifest manifest, string reason)
    {
        Console.Error.WriteLine($"hive: {reason} (object \"{manifest.Name}\"); it was skipped");
        return CommandContext.Failed;
    }

    private async Task<int> ApplyAsync(Manifest manifest, CancellationToken cancellation)
    {
        if (await FindAsync(manifest, cancellation) is not { } resource)
        {
            bool isOfGateways = manifest.ApiVersion.Split('/')[0] == Objects.GatewayApi.Group;
            string hint = isOfGateways ? $"; to install the definitions, {Objects.GatewayApi.HowToInstall}" : "";
            return Skip(manifest, $"the server has no kind \"{manifest.Kind}\" in version \"{manifest.ApiVersion}\"{hint}");
        }
        string space = manifest.Namespace.Length > 0 ? manifest.Namespace : givenNamespace ?? context.Settings.Namespace;
        if (resource.Namespaced && givenNamespace is not null && space != givenNamespace)
        {
            return Skip(manifest,
                $"the manifest names the namespace \"{space}\", but --namespace says \"{givenNamespace}\"; remove one of them");
        }
        JsonObject wanted = LastApplied.Mark(InNamespace(manifest.Document, resource.Namespaced ? space : null));
        for (int attempt = 1; ; attempt++)
        {
            ApiAnswer? live = manifest.Name.Length == 0
                ? null
                : await context.Client.GetAsync(resource.ObjectPath(space, manifest.Name), cancellation);
            var (answer, result) = await WriteAsync(resource, space, manifest.Name, live, wanted, cancellation);
            if (answer.Code == 409 && attempt < Tries && manifest.Name.Length > 0) continue;
            if (ShowsWarnings) CommandContext.ShowWarnings(answer);
            string label = $"{resource.QualifiedSingular}/{answer.Body?["metadata"]?["name"] ?? manifest.Name}";
            if (!answer.Ok) return CommandContext.Complain(answer, label);
            if (manifest.Kind == "CustomResourceDefinition" && dryRun == DryRun.None)
            {
                _definedKinds.Add($"{answer.Body?["spec"]?["names"]?["kind"]}");
            }
            if (answer.Body is { } stored) Written.Add(WaitTarget.Of(stored));
            Applied?.Add(new AppliedObject(label, resource.Namespaced ? space : "", live is not { Ok: true },
                live is { Ok: true, Body: { } before } && answer.Body is { } after ? FieldChanges.OfObject(before, after) : []));
            string suffix = dryRun switch { DryRun.Client => " (dry run)", DryRun.Server => " (server dry run)", _ => "" };
            await output.WriteLineAsync(TerminalText.Line($"{label} {result}{suffix}"));
            return 0;
        }
    }

    private async Task<ApiResource?> FindAsync(Manifest manifest, CancellationToken cancellation)
    {
        _catalog ??= await context.CatalogAsync(cancellation);
        for (int look = 0; ; look++)
        {
            ApiResource? found = _catalog.FindKind(manifest.ApiVersion, manifest.Kind);
            if (found is not null || look == DefinitionLooks || !_definedKinds.Contains(manifest.Kind)) return found;
            if (look > 0) await Task.Delay(DefinitionPause, cancellation);
            _catalog = await context.CatalogAsync(cancellation);
        }
    }

    private async Task<(ApiAnswer Answer, string Result)> WriteAsync(
        ApiResource resource, string space, string name, ApiAnswer? live, JsonObject wanted, CancellationToken cancellation)
    {
        string path = resource.ObjectPath(space, name);
        if (live is null or { Code: 404 })
        {
            JsonObject fresh = WithoutNulls(wanted).AsObject();
            fresh["metadata"]!.AsObject().Remove("resourceVersion");
            return dryRun == DryRun.Client
                ? (new ApiAnswer(201, fresh, Fate.Answered, ""), "created")
                : (await context.Client.CreateAsync(resource.CollectionPath(space) + Query, fresh, cancellation), "created");
        }
        if (!live.Ok || live.Body is not { } current) return (live, "");
        JsonObject? last = LastApplied.Read(current);
        var (patch, type) = KindCatalog.BuiltIn.TryFindKind(resource.GroupVersion, resource.Kind, out KindDefinition? kind)
            ? (ThreeWayPatch.Strategic(last, wanted, current, kind.Schema), KubernetesClient.StrategicMergePatch)
            : (ThreeWayPatch.Merge(last, wanted, current), KubernetesClient.MergePatch);
        if (patch.Count == 0 || dryRun == DryRun.Client) return (live, patch.Count == 0 ? "unchanged" : "configured");
        ApiAnswer patched = await context.Client.PatchAsync(path + Query, patch, type, cancellation);
        return (patched, JsonNode.DeepEquals(patched.Body, current) ? "unchanged" : "configured");
    }

    private static JsonObject InNamespace(JsonObject document, string? space)
    {
        var copy = (JsonObject)document.DeepClone();
        if (copy["metadata"] is not JsonObject metadata) copy["metadata"] = metadata = [];
        if (space is null) metadata.Remove("namespace");
        else metadata["namespace"] = space;
        return copy;
    }

    private static JsonNode WithoutNulls(JsonNode value) => value switch
    {
        JsonObject map => new JsonObject(map.Where(pair => pair.Value is not null)
            .Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)WithoutNulls(pair.Value!)))),
        JsonArray list => new JsonArray([.. list.Select(item => item is null ? null : WithoutNulls(item))]),
        _ => value.DeepClone(),
    };
}
