using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Transfer.Copying;

namespace Hive.Commands.TimeTravel;

/// <summary>Reads the input of an undo's plan: the named objects with all that belongs to them, at their time and now.</summary>
internal sealed class UndoSource(CommandContext context, Pruning pruning, CancellationToken cancellation)
{
    private readonly CopyChoices _choices = new() { IsUndo = true, Overwrites = true, Pruning = pruning };
    private readonly List<SavedObject> _saved = [], _present = [];
    private readonly ComposeConflicts _conflicts = new();

    /// <summary>The namespaces whose claims and their possible owners have been read. Null stands for all.</summary>
    private readonly HashSet<string?> _ownersRead = [];
    private bool _knowsClaims = true;

    /// <summary>False: of a namespace, only the object itself is restored.</summary>
    public bool WithContent { get; init; } = true;

    public Task<CopyPlan> PlanAsync()
    {
        _conflicts.Refuse();
        IEnumerable<SavedObject> wanted = _saved.Select(CopyForms.BeforeDeletion).Select(KeepRunning);
        var present = new PresentCluster(_present) { KnowsClaims = _knowsClaims };
        return PlanCheck.PlanAsync(context.Client, [.. wanted], present, _choices, cancellation);
    }

    /// <exception cref="UsageException">The object did not exist then, is being deleted, or cannot be read.</exception>
    public Task AddAsync(ObjectKey key, CommandContext past) => AddAsync(key, past, isNamed: true);

    /// <summary>Adds an object of a change. A namespace brings its objects only if it was deleted with them.</summary>
    public Task AddChangedAsync(ObjectKey key, CommandContext past) => AddAsync(key, past, isNamed: false);

    /// <summary>Adds an object that a change has created, with what its deletion could take along.</summary>
    public async Task AddCreatedAsync(ObjectKey key)
    {
        if (ObjectOf(key, await context.Client.GetAsync(key.Path, cancellation)) is not { } now) return;
        Invariant.Check(!now.IsClaim);
        _present.Add(now);
        _choices.Surplus.Add(now.Key);
        string? space = key.Resource.Namespaced ? key.Namespace : null;
        if (!_ownersRead.Add(space)) return;
        IEnumerable<ApiResource> kinds = NamespaceContent.Copied(await context.CatalogAsync(cancellation));
        var content = new NamespaceContent([.. kinds.Where(CopyTarget.LeadsToClaims)], space) { MayAllBeForbidden = true };
        _present.AddRange(await content.ReadAsync(context, cancellation));
        _knowsClaims &= !content.IsForbidden("persistentvolumeclaims");
    }

    private async Task AddAsync(ObjectKey key, CommandContext past, bool isNamed)
    {
        ApiAnswer answer = await past.Client.GetAsync(key.Path, cancellation);
        PastCluster.Warn(answer);
        if (key.IsNamespace && WithContent && isNamed && answer.Code == 403)
        {
            Console.WriteLine($"! {key}: you may not read its labels and annotations, so they are not restored");
            await AddNamespaceAsync(key.Name, past);
            return;
        }
        SavedObject? then = ObjectOf(key, answer), now = ObjectOf(key, await context.Client.GetAsync(key.Path, cancellation));
        if (now is { IsLeaving: true }) throw StillLeaving(now);
        if (then is null)
        {
            throw new UsageException($"{key} did not exist then; {ShellCommand.Cite($"hive history {key.Words}")} shows its versions"
                + (now is null ? "" : $", and {ShellCommand.Cite($"hive delete {key.Words}")} removes it"));
        }
        if (isNamed) _choices.Named.Add(then.Key);
        _saved.Add(then);
        if (now is not null) _present.Add(now);
        if (key.IsNamespace && (isNamed ? WithContent : now is null)) await AddNamespaceAsync(key.Name, past);
        else if (key.IsDefinition && now is null) await AddDefinedAsync(then, past);
        else if (now is null || then.IsWorkload) await AddCompanionsAsync([then], key.Resource.Namespaced ? key.Namespace : null, past);
    }

    /// <summary>Adds the other objects of a Compose service. Later ones go, except for files, which running pods still use.</summary>
    public async Task AddPartsAsync(string space, ComposeParts parts, CommandContext past)
    {
        ApiResource[] kinds = [.. (await KindsAsync(past)).Where(ComposeParts.IsOfParts)];
        var content = new NamespaceContent(kinds, space) { MayAllBeForbidden = true };
        List<SavedObject> then = await content.ReadAsync(past, cancellation);
        List<SavedObject> now = await content.ReadAsync(context, cancellation);
        if (content.Forbidden is { } skipped) Console.WriteLine($"! not restored with it, because you may not list them: {skipped}");
        _present.AddRange(now);
        _conflicts.Add(parts, then, now);
        foreach (SavedObject part in then.Where(parts.Contains))
        {
            SavedObject? present = now.Find(item => item.Key == part.Key);
            if (present is not null && !parts.Contains(present)) Console.WriteLine($"! {part.Title}: no longer belongs to it, and stays");
            else if (present is null || !ComposeParts.IsFile(part)) _saved.Add(part);
        }
        IEnumerable<SavedObject> later = now.ExceptBy(then.Select(item => item.Key), item => item.Key);
        foreach (SavedObject part in later.Where(item => parts.Contains(item) && !ComposeParts.IsFile(item)))
        {
            Invariant.Check(!part.HoldsData);
            _choices.Surplus.Add(part.Key);
        }
    }

    /// <summary>A Deployment whose program had ended has scaled itself to 0. No user has chosen that, so it does not return.</summary>
    private SavedObject KeepRunning(SavedObject then)
    {
        if (then.Type != "Deployment.apps" || (int?)then.Spec["replicas"] != 0) return then;
        bool scalesItself = then.Spec["template"]?["metadata"]?["annotations"]?[Objects.RestartOnFailure.Annotation] is not null;
        bool isZeroInFile = (int?)Objects.LastApplied.Read(then.Json)?["spec"]?["replicas"] == 0;
        if (!scalesItself || isZeroInFile || _present.Find(item => item.Key == then.Key) is not { } now) return then;
        SavedObject running = then.Clone();
        running.Spec["replicas"] = now.Spec["replicas"]?.DeepClone();
        return running;
    }

    private static SavedObject? ObjectOf(ObjectKey key, ApiAnswer answer) => answer.Ok ? new SavedObject(answer.Body!)
        : answer.Code == 404 ? null : throw new UsageException($"{key} cannot be read: {answer.Message}");

    private static UsageException StillLeaving(SavedObject item) => new($"{item.Title} is still being deleted; try again later");

    private async Task AddNamespaceAsync(string space, CommandContext past)
    {
        var content = new NamespaceContent(await KindsAsync(past), space);
        _saved.AddRange(await ReadAsync(content, past));
        _choices.WholeNamespaces.Add(space);
        if (content.Forbidden is { } kinds) Console.WriteLine($"! not restored, because you may not list them: {kinds}");
    }

    /// <summary>The deletion of a definition has deleted its objects too.</summary>
    private async Task AddDefinedAsync(SavedObject definition, CommandContext past)
    {
        IEnumerable<ApiResource> kind = (await past.CatalogAsync(cancellation)).Resources
            .Where(resource => NamespaceContent.TypeOf(resource) == CopyOrder.DefinedType(definition)).Take(1);
        List<SavedObject> defined = await new NamespaceContent(kind, null).ReadAsync(past, cancellation);
        _saved.AddRange(defined);
        await AddCompanionsAsync(defined, null, past);
    }

    private async Task AddCompanionsAsync(List<SavedObject> roots, string? space, CommandContext past)
    {
        bool isCustom = roots.Any(root => root.IsCustom);
        ApiResource[] kinds = [.. (await KindsAsync(past, orOutside: roots.Any(root => root.Namespace.Length == 0)))
            .Where(kind => isCustom || CopyTarget.LeadsToClaims(kind) || kind is { Group: "", Plural: "secrets" })];
        var content = new NamespaceContent(kinds, space) { MayAllBeForbidden = true };
        List<SavedObject> then = await ReadAsync(content, past);
        SavedObject[] companions = Companions.Of(roots, then, _present);
        IEnumerable<SavedObject> data =
            _present.IntersectBy(companions.Where(item => item.HoldsData).Select(item => item.Key), item => item.Key);
        if (data.FirstOrDefault(item => item.IsLeaving) is { } leaving) throw StillLeaving(leaving);
        _saved.AddRange(companions);
        foreach (SavedObject owned in companions.Where(item => item.Type == "Namespace")) await AddNamespaceAsync(owned.Name, past);
        if (content.Forbidden is { } skipped && roots.Any(root => root.MayManageClaims))
        {
            Console.WriteLine($"! not restored with it, because you may not list them: {skipped}");
        }
    }

    /// <summary>Adds the present objects, and returns those of the past.</summary>
    private async Task<List<SavedObject>> ReadAsync(NamespaceContent content, CommandContext past)
    {
        List<SavedObject> then = await content.ReadAsync(past, cancellation);
        _present.AddRange(await content.ReadAsync(context, cancellation));
        _knowsClaims &= !content.IsForbidden("persistentvolumeclaims");
        return then;
    }

    /// <summary>Prefers a version that was served at both times, and then the older one, so that no object seems to be new.</summary>
    private async Task<IEnumerable<ApiResource>> KindsAsync(CommandContext past, bool orOutside = false)
    {
        ResourceCatalog then = await past.CatalogAsync(cancellation), now = await context.CatalogAsync(cancellation);
        IEnumerable<ApiResource> common = now.Resources.Where(kind => then.FindKind(kind.GroupVersion, kind.Kind) is not null);
        return NamespaceContent.Copied(new ResourceCatalog([.. common, .. then.Resources, .. now.Resources]), orOutside);
    }
}
