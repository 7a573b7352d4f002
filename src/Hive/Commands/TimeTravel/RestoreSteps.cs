using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Timeline;
using KindCatalog = Hive.Objects.KindCatalog;

namespace Hive.Commands.TimeTravel;

/// <summary>Which objects a rollback deletes because they were created later.</summary>
[Flags]
internal enum Pruning { None = 0, Objects = 1, Claims = 2 }

/// <summary>Finds the steps that restore an object, and with a namespace or a definition all that was in it.</summary>
internal sealed class RestoreSteps(CommandContext context, CommandContext past, Pruning pruning, CancellationToken cancellation)
{
    /// <summary>False: of a namespace, only the object itself is restored.</summary>
    public bool WithContent { get; init; } = true;

    /// <exception cref="UsageException">The object did not exist then, is being deleted, or cannot be read.</exception>
    public async Task<IReadOnlyList<RestoreStep>> OfAsync(ObjectKey key)
    {
        ApiAnswer then = await past.Client.GetAsync(key.Path, cancellation), now = await context.Client.GetAsync(key.Path, cancellation);
        PastCluster.Warn(then);
        if (key.IsNamespace && WithContent && then.Code == 403)
        {
            Console.WriteLine($"! {key}: you may not read its labels and annotations, so they are not restored");
            return await InNamespaceAsync(key.Name, isMissing: false);
        }
        var step = new RestoreStep(key, BodyOf(key, then), BodyOf(key, now));
        if (IsEnding(step.Now)) throw new UsageException($"{key} is still being deleted; try again later");
        if (step.Then is null)
        {
            throw new UsageException($"{key} did not exist then; `hive history {key.Words}` shows its versions"
                + (step.Now is null ? "" : $", and `hive delete {key.Words}` removes it"));
        }
        if (key.IsNamespace && WithContent) return [step, .. await InNamespaceAsync(key.Name, step.Now is null)];
        RestoreStep[] steps = key.IsDefinition && step.Now is null
            ? [step, .. await OfDefinitionAsync(step.Then)]
            : [step with { LeftAlone = WhyClaimIsOther(step) }];
        return [.. steps, .. await LostDataAsync(steps, key.Resource.Namespaced ? key.Namespace : null)];
    }

    /// <summary>
    /// The claims of StatefulSets, and the claims and Secrets that were deleted with custom resources.
    /// Their controllers would create them anew, with other content.
    /// </summary>
    private async Task<IEnumerable<RestoreStep>> LostDataAsync(RestoreStep[] steps, string? space)
    {
        HashSet<string> claims = [.. steps.SelectMany(step => StatefulClaims.Of(step.Then!))];
        HashSet<string?> owners = [.. steps.Where(step => step.Now is null && !KindCatalog.BuiltIn.Groups.Contains(step.Key.Resource.Group))
            .Select(step => (string?)step.Then!["metadata"]?["uid"])];
        if (claims.Count + owners.Count == 0) return [];
        ApiResource[] kinds = [.. NamespaceContent.Kinds(await context.CatalogAsync(cancellation), isNamespaced: true)
            .Where(kind => kind is { Group: "", Plural: "persistentvolumeclaims" }
                || (kind is { Group: "", Plural: "secrets" } && owners.Count > 0))];
        var content = new NamespaceContent(kinds, space) { MayAllBeForbidden = true };
        RestoreStep[] data = [.. (await content.CompareAsync(past, context, cancellation)).Where(step => step.Then is { } then
            && ((step.Key.IsClaim && claims.Contains(step.Key.Name))
                || (then["metadata"]?["ownerReferences"] as JsonArray ?? []).Any(owner => owners.Contains((string?)owner?["uid"]))))];
        if (content.Forbidden is { } skipped) Console.WriteLine($"! not restored with it, because you may not list them: {skipped}");
        if (data.FirstOrDefault(step => IsEnding(step.Now)) is { } ending)
        {
            throw new UsageException($"{ending.Key} is still being deleted; try again later");
        }
        return data.Select(step => step with { LeftAlone = WhyClaimIsOther(step) })
            .Where(step => step.Now is null || step.LeftAlone is not null);
    }

    private static JsonObject? BodyOf(ObjectKey key, ApiAnswer answer) =>
        answer.Ok ? answer.Body : answer.Code == 404 ? null : throw new UsageException($"{key} cannot be read: {answer.Message}");

    private static bool IsEnding(JsonObject? now) => now?["metadata"]?["deletionTimestamp"] is not null;

    /// <summary>The deletion of a definition has deleted its objects too.</summary>
    private async Task<IEnumerable<RestoreStep>> OfDefinitionAsync(JsonObject definition)
    {
        (string? group, string? plural) = ((string?)definition["spec"]?["group"], (string?)definition["spec"]?["names"]?["plural"]);
        IEnumerable<ApiResource> kind = (await past.CatalogAsync(cancellation)).Resources
            .Where(resource => resource.Group == group && resource.Plural == plural).Take(1);
        return (await new NamespaceContent(kind, null).CompareAsync(past, context, cancellation))
            .Select(step => step with { LacksPlace = true });
    }

    private async Task<IReadOnlyList<RestoreStep>> InNamespaceAsync(string space, bool isMissing)
    {
        var content = new NamespaceContent(NamespaceContent.Kinds(await context.CatalogAsync(cancellation), isNamespaced: true), space);
        // A controller's Secret is restored only if it is missing. Otherwise the controller knows best what it must hold.
        RestoreStep[] steps = [.. (await content.CompareAsync(past, context, cancellation))
            .Where(step => step.Key.IsClaim || step.Now is null || !ObjectContent.HasController(step.Now))];
        if (content.Forbidden is { } kinds) Console.WriteLine($"! not restored, because you may not list them: {kinds}");
        HashSet<string?> releases = [.. steps.Where(step => step is { Then: not null, RecordOf: not null }).Select(step => step.RecordOf)];
        return [.. steps.Select(step => step with { LeftAlone = WhyLeftAlone(step, releases), LacksPlace = isMissing })];
    }

    /// <param name="releases">The Helm releases of that time. Their later records must go, or Helm would show newer values.</param>
    private string? WhyLeftAlone(RestoreStep step, HashSet<string?> releases) => step switch
    {
        _ when IsEnding(step.Now) => "is being deleted now",
        { Then: null } when releases.Contains(step.RecordOf) => null,
        { Then: null, Key.IsClaim: true } when !pruning.HasFlag(Pruning.Claims) =>
            "was created later and may hold data; --prune-claims deletes it with its volume",
        { Then: null, Key.IsClaim: false } when !pruning.HasFlag(Pruning.Objects) =>
            "was created later and is not changed; --prune deletes it",
        { Then: { } done, Now: null } when ObjectContent.IsDone(done) =>
            $"was complete; `hive undelete {step.Key.Words}` creates it again, and then it runs again",
        _ => WhyClaimIsOther(step),
    };

    private static string? WhyClaimIsOther(RestoreStep step) =>
        step is { Key.IsClaim: true, Then: { } then, Now: { } now } && (string?)then["spec"]?["volumeName"] is { Length: > 0 } former
        && former != (string?)now["spec"]?["volumeName"]
            ? $"is a newer claim with other data, and stays; `hive volume restore {former} --as NAME` brings the former data back"
            : null;
}
