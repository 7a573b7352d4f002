using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;

namespace Hive.Commands.Images;

/// <summary>A pushed image, with the nodes that list it and the workloads that name it.</summary>
/// <param name="Record">Null if it was pushed without a record.</param>
internal sealed record ListedImage(string Name, PushedImage? Record, string[] Nodes, long Bytes, string[] Users)
{
    /// <summary>The Deployments whose earlier revisions name it.</summary>
    public string[] FormerUsers { get; init; } = [];
}

/// <summary>Reads what the cluster knows about its pushed images.</summary>
internal sealed class ImageInventory(KubernetesClient client)
{
    public async Task<List<ListedImage>> ReadAsync(CancellationToken cancellation)
    {
        IReadOnlyList<PushedImage> records = await ListAsync<PushedImage>(cancellation);
        var copies = (await ListAsync<Node>(cancellation))
            .SelectMany(NodeImages.PushedTo, (node, image) => (Node: node.Name, name: image.Names[0], image))
            .ToLookup(copy => PushedImages.RecordName(copy.name) ?? "");
        ILookup<string, string> users = await UsersAsync(cancellation);
        ILookup<string, string> formerUsers = await FormerUsersAsync(cancellation);
        List<ListedImage> images = [];
        foreach (string key in records.Select(record => record.Name).Union(copies.Select(group => group.Key)))
        {
            PushedImage? record = records.FirstOrDefault(one => one.Name == key);
            string name = record?.Spec.Image ?? copies[key].First().name;
            string[] nodes = [.. copies[key].Select(copy => copy.Node).Distinct()];
            long bytes = copies[key].Select(copy => copy.image.SizeBytes).DefaultIfEmpty().Max();
            images.Add(new ListedImage(name, record, nodes, bytes, [.. users[key].Distinct()]) { FormerUsers = [.. formerUsers[key]] });
        }
        return [.. images.OrderBy(image => image.Name, StringComparer.Ordinal)];
    }

    /// <summary>Lists a kind in all namespaces. It is empty if the queens do not know the kind yet.</summary>
    public Task<IReadOnlyList<T>> ListAsync<T>(CancellationToken cancellation) where T : HiveObject, new() =>
        ListAsync<T>(mayBeForbidden: false, cancellation);

    private async Task<IReadOnlyList<T>> ListAsync<T>(bool mayBeForbidden, CancellationToken cancellation) where T : HiveObject, new()
    {
        KindDefinition kind = KindOf<T>.Definition;
        string root = kind.Group.Length == 0 ? "/api" : $"/apis/{kind.Group}";
        ApiAnswer answer = await client.GetAsync($"{root}/{kind.Version}/{kind.Plural}", cancellation);
        if (answer.Code == 404 || (answer.Code == 403 && mayBeForbidden)) return [];
        if (!answer.Ok) throw new UsageException($"the {kind.Plural} cannot be listed: {answer.Message}");
        IEnumerable<JsonObject> items = (answer.Body?["items"] as JsonArray ?? []).OfType<JsonObject>();
        return [.. items.Select(item => HiveJson.Read<T>(HiveJson.WriteNode(item)).Value).OfType<T>()];
    }

    /// <summary>Earlier releases needed no right to list ReplicaSets, so a user without it gets none.</summary>
    private async Task<ILookup<string, string>> FormerUsersAsync(CancellationToken cancellation)
    {
        IEnumerable<(string Record, string User)> uses =
            from revision in await ListAsync<ReplicaSet>(mayBeForbidden: true, cancellation)
            from owner in revision.Metadata.OwnerReferences.Where(owner => owner.Kind == nameof(Deployment))
            from record in PushedImages.NamedBy(revision)
            select (record, $"{revision.Namespace}/deployment/{owner.Name}");
        return uses.Distinct().ToLookup(use => use.Record, use => use.User);
    }

    /// <summary>Lists the unfinished Jobs, the ReplicaSets and the ReplicationControllers that have no owner.</summary>
    private async Task<IEnumerable<HiveObject>> ListBareWorkloadsAsync(CancellationToken cancellation)
    {
        static bool IsFinished(Job job) =>
            job.Status.Conditions.Any(condition => condition is { Type: "Complete" or "Failed", Status: ConditionStatus.True });

        IReadOnlyList<Job> jobs = await ListAsync<Job>(mayBeForbidden: true, cancellation);
        HiveObject[] all =
        [
            .. jobs.Where(job => !IsFinished(job)),
            .. await ListAsync<ReplicaSet>(mayBeForbidden: true, cancellation),
            .. await ListAsync<ReplicationController>(mayBeForbidden: true, cancellation),
        ];
        return all.Where(workload => workload.Metadata.OwnerReferences.Count == 0);
    }

    /// <summary>
    /// Workloads by the records of their images. Pods count only for an image that no workload names, and
    /// bare workloads, such as a suspended Job, only for one that no pod names either.
    /// </summary>
    private async Task<ILookup<string, string>> UsersAsync(CancellationToken cancellation)
    {
        List<HiveObject> workloads =
        [
            .. await ListAsync<Deployment>(cancellation),
            .. await ListAsync<StatefulSet>(cancellation),
            .. await ListAsync<DaemonSet>(cancellation),
            .. await ListAsync<CronJob>(cancellation),
        ];
        IEnumerable<HiveObject> pods = await ListAsync<Pod>(cancellation);
        IEnumerable<HiveObject>[] groupsByPriority = [workloads, pods, await ListBareWorkloadsAsync(cancellation)];
        List<(HiveObject User, string Record)> uses = [];
        foreach (IEnumerable<HiveObject> users in groupsByPriority)
        {
            HashSet<string> named = [.. uses.Select(use => use.Record)];
            var found = users.SelectMany(PushedImages.NamedBy, (user, record) => (User: user, Record: record));
            uses.AddRange(found.Where(use => !named.Contains(use.Record)));
        }
        return uses.ToLookup(use => use.Record, use => $"{use.User.Namespace}/{use.User.Kind.ToLowerInvariant()}/{use.User.Name}");
    }
}
