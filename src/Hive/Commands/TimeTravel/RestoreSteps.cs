using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Composition;
using Hive.Timeline;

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
        if (key.IsDefinition && step.Now is null) return [step, .. await OfDefinitionAsync(step.Then)];
        return [step with { LeftAlone = WhyClaimIsOther(step) }, .. await DeletedClaimsAsync(key, step.Then)];
    }

    /// <inheritdoc cref="StatefulClaims"/>
    private async Task<IEnumerable<RestoreStep>> DeletedClaimsAsync(ObjectKey key, JsonObject then)
    {
        HashSet<string> names = [.. StatefulClaims.Of(then)];
        if (names.Count == 0) return [];
        var content = new NamespaceContent([await context.ResourceAsync("persistentvolumeclaims", cancellation)], key.Namespace);
        var now = await content.ReadAsync(context, cancellation);
        if (now.Values.FirstOrDefault(claim => names.Contains(claim.Key.Name) && IsEnding(claim.Value)).Key is { } ending)
        {
            throw new UsageException($"{ending} is still being deleted; try again later");
        }
        return (await content.ReadAsync(past, cancellation)).Values.Where(claim => names.Contains(claim.Key.Name))
            .Select(claim => new RestoreStep(claim.Key, claim.Value, now.GetValueOrDefault(claim.Key.Path).Value))
            .Select(claim => claim with { LeftAlone = WhyClaimIsOther(claim) })
            .Where(claim => claim.Now is null || claim.LeftAlone is not null);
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
        return (await new NamespaceContent(kind, null).ReadAsync(past, cancellation)).Values
            .Select(found => new RestoreStep(found.Key, found.Value, null) { LacksPlace = true });
    }

    private async Task<IReadOnlyList<RestoreStep>> InNamespaceAsync(string space, bool isMissing)
    {
        var content = new NamespaceContent(NamespaceContent.Kinds(await context.CatalogAsync(cancellation), isNamespaced: true), space);
        var then = await content.ReadAsync(past, cancellation);
        var now = await content.ReadAsync(context, cancellation);
        if (content.Forbidden is { } kinds) Console.WriteLine($"! not restored, because you may not list them: {kinds}");
        RestoreStep[] steps = [.. then.Keys.Union(now.Keys).Select(path => new RestoreStep(
            (then.TryGetValue(path, out var old) ? old : now[path]).Key, old.Value, now.GetValueOrDefault(path).Value))];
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
