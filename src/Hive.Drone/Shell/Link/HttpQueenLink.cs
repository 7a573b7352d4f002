using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Planning;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Primitives;

namespace Hive.Drone.Shell;

/// <summary>
/// Connects to the queens over HTTPS: the Kubernetes API for objects, and Hive's own paths for
/// sessions and statuses.
/// </summary>
/// <param name="ownsClient">Whether the client is disposed with the link. False if others share its connection.</param>
public sealed partial class HttpQueenLink(KubernetesClient client, TimeProvider clock, bool ownsClient = true) : IQueenLink
{
    /// <summary>The lease of the newest session. Null before the first one.</summary>
    private volatile string? _lease;

    /// <summary>Decides when a renewal is sent to the next queen, because the first one is silent.</summary>
    public QueenPatience Patience { get; init; } = new();

    /// <summary>Gets each answer to a renewal, which also tells of settings and upgrades. Must not block.</summary>
    public Action<RenewAnswer> Renewed { get; init; } = _ => { };

    /// <summary>The witness of the client's <see cref="HistoryHandler"/>.</summary>
    public HistoryWitness History { get; init; } = new(default, _ => true);

    public async Task<LinkAnswer<Node>> RegisterAsync(Node node, CancellationToken cancellation)
    {
        string path = $"/api/v1/nodes/{Uri.EscapeDataString(node.Name)}";
        ApiAnswer found = await client.GetAsync(path, cancellation);
        if (found.Code == 404)
        {
            ApiAnswer created = await client.CreateAsync("/api/v1/nodes",
                HiveJson.ToNode(node with { Status = new NodeStatus() }), cancellation);
            if (!created.Ok && created.Code != 409) return Fail<Node>(created);
        }
        else if (!found.Ok)
        {
            return Fail<Node>(found);
        }
        else if (node.Metadata.Labels.Any(l => (string?)found.Body?["metadata"]?["labels"]?[l.Key] != l.Value))
        {
            var labels = new JsonObject();
            foreach ((string key, string value) in node.Metadata.Labels) labels[key] = value;
            ApiAnswer labelled = await client.PatchAsync(Bound(path),
                new JsonObject { ["metadata"] = new JsonObject { ["labels"] = labels } },
                KubernetesClient.MergePatch, cancellation);
            if (!labelled.Ok) return Fail<Node>(labelled);
        }
        if (node.Status.Addresses.Count == 0) return await GetNodeAsync(node.Name, cancellation);
        NodeStatus shown = found.Ok && Read<Node>(found) is { Ok: true } known
            ? KeepTransitions(node.Status, known.Value!.Status)
            : node.Status;
        JsonObject change = (JsonObject)HiveJson.ToNode(shown);
        // A patch merges addresses by their type, and would keep only one of the two addresses of a dual-stack node.
        ((JsonArray)change["addresses"]!).Insert(0, new JsonObject { ["$patch"] = "replace" });
        ApiAnswer status = await client.PatchAsync(
            Bound(path + "/status"), new JsonObject { ["status"] = change }, KubernetesClient.StrategicMergePatch, cancellation);
        LinkAnswer<Node> registered = status.Ok ? Read<Node>(status) : Fail<Node>(status);
        if (registered.Value is { } stored) await EnsureCsiNodeAsync(stored, cancellation);
        return registered;
    }

    public async Task<LinkAnswer<SessionGrant>> OpenSessionAsync(string node, SessionRequest request, CancellationToken cancellation)
    {
        ApiAnswer answer = await PostAsync($"/hive/v1/drones/{node}/session", request, cancellation);
        if (!answer.Ok) return Fail<SessionGrant>(answer);
        SessionAnswer? session = LinkJson.Read<SessionAnswer>(answer);
        _lease = session?.Lease;
        return session is not null && SessionRecord.TryParseLease(session.Lease, out LeaseId lease)
            ? LinkAnswer<SessionGrant>.Of(new SessionGrant(lease, TimeSpan.FromSeconds(session.TtlSeconds)))
            : LinkAnswer<SessionGrant>.Failed(LinkFate.Refused, "the queen returned a session without a lease");
    }

    public bool IsQueenSlow { get; private set; }

    public async Task<LinkAnswer<TimeSpan>> RenewAsync(string node, LeaseId lease, long sequence, CancellationToken cancellation)
    {
        long sent = clock.GetTimestamp();
        ApiAnswer answer = await client.RenewAsync($"/hive/v1/drones/{node}/renew",
            LinkJson.Write(new RenewRequest(lease.ToString(), sequence)), Patience.Limit, cancellation);
        Patience.Observe(clock.GetElapsedTime(sent));
        if (!answer.Ok) return Fail<TimeSpan>(answer);
        RenewAnswer? renewed = LinkJson.Read<RenewAnswer>(answer);
        IsQueenSlow = renewed is { HasSlowDisk: true };
        if (renewed is not null) Renewed(renewed);
        client.Pool.WatchSpread = TimeSpan.FromMilliseconds(renewed?.SpreadMilliseconds ?? 0);
        return LinkAnswer<TimeSpan>.Of(TimeSpan.FromSeconds(renewed?.TtlSeconds ?? 0));
    }

    public async IAsyncEnumerable<DesiredUpdate> FollowPodsAsync(
        string node, Revision reached, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string collection = $"/api/v1/pods?fieldSelector={Uri.EscapeDataString($"spec.nodeName={node}")}";
        while (!cancellation.IsCancellationRequested)
        {
            var events = Reflector.FollowAsync(client, collection, KubernetesClient.Json, History.MayResume, clock, cancellation);
            await foreach (WatchEvent news in events)
            {
                if (news is WatchEvent.Interrupted interrupted)
                {
                    yield return new DesiredUpdate(null, interrupted.Problem);
                    continue;
                }
                Revision before = reached;
                if (news is WatchEvent.Complete complete)
                {
                    var at = new Revision(complete.Revision);
                    if (!History.Believes(at, before))
                    {
                        yield return new DesiredUpdate(null, $"the list is older than revision {before}, which was already seen. "
                            + "The pods keep running. To accept the older state, stop the drone and remove its journal");
                        break;
                    }
                    yield return new DesiredUpdate(new DesiredMessage.Complete(at,
                        [.. complete.Items.Select(i => TryPod(i, at)).OfType<DesiredPod>()]), "");
                    reached = at;
                }
                else if (news is WatchEvent.Changed changed)
                {
                    reached = Later(before, changed.Revision);
                    DesiredPod? pod = TryPod(changed.Item, reached);
                    yield return new DesiredUpdate(new DesiredMessage.Delta(before, reached, pod is null ? [] : [pod], []), "");
                }
                else if (news is WatchEvent.Gone gone)
                {
                    reached = Later(before, gone.Revision);
                    yield return new DesiredUpdate(new DesiredMessage.Delta(before, reached, [],
                        [new PodUid((string?)gone.Item["metadata"]?["uid"] ?? "")]), "");
                }
            }
            await Task.Delay(DroneLimits.FirstRetry, clock, cancellation);
        }
    }

    public async Task<LinkAnswer<HistoryMark>> ReportForkAsync(string node, ForkReport report, CancellationToken cancellation)
    {
        ApiAnswer answer = await PostAsync($"/hive/v1/drones/{node}/fork", report, cancellation);
        HistoryMark? mark = HistoryMark.Parse(LinkJson.Read<ForkAnswer>(answer)?.Mark);
        return mark is null ? Fail<HistoryMark>(answer) : LinkAnswer<HistoryMark>.Of(mark.Value);
    }

    public async Task<LinkAnswer<ImmutableArray<ReportOutcome>>> ReportAsync(string node, StatusBatch batch, CancellationToken cancellation)
    {
        ReportedPod[] pods =
        [
            .. batch.Pods.Select(pod => new ReportedPod(
                pod.Namespace, pod.Name, pod.Uid.Value, DeepJson.Element(HiveJson.Write(pod.Status)), pod.Removed)),
        ];
        var request = new StatusRequest(batch.Session.ToString(), pods);
        ApiAnswer answer = await PostAsync($"/hive/v1/drones/{node}/status", request, cancellation);
        if (!answer.Ok) return Fail<ImmutableArray<ReportOutcome>>(answer);
        var outcomes = ImmutableArray.CreateBuilder<ReportOutcome>();
        foreach (PodOutcome pod in LinkJson.Read<StatusAnswer>(answer)?.Outcomes ?? [])
        {
            if (Enum.TryParse(pod.Outcome, out ReportFate fate)) outcomes.Add(new ReportOutcome(new PodUid(pod.Uid), fate));
        }
        return LinkAnswer<ImmutableArray<ReportOutcome>>.Of(outcomes.ToImmutable());
    }

    public Task<LinkAnswer<Node>> GetNodeAsync(string name, CancellationToken cancellation) =>
        GetAsync<Node>($"/api/v1/nodes/{Uri.EscapeDataString(name)}", cancellation);

    public async Task WatchAsync(Volumes.SourceName source, Action changed, CancellationToken cancellation)
    {
        string selector = Uri.EscapeDataString($"metadata.name={source.Name}");
        string collection = $"/api/v1/namespaces/{source.Namespace}/{source.Resource}?fieldSelector={selector}";
        await foreach (WatchEvent news in Reflector.FollowAsync(client, collection, clock, cancellation))
        {
            if (news is WatchEvent.Interrupted) await Task.Delay(DroneLimits.StaleVolumeRefresh, clock, cancellation);
            else changed();
        }
    }

    public Task<LinkAnswer<ConfigMap>> GetConfigMapAsync(string space, string name, CancellationToken cancellation) =>
        GetAsync<ConfigMap>($"/api/v1/namespaces/{space}/configmaps/{Uri.EscapeDataString(name)}", cancellation);

    public Task<LinkAnswer<Secret>> GetSecretAsync(string space, string name, CancellationToken cancellation) =>
        GetAsync<Secret>($"/api/v1/namespaces/{space}/secrets/{Uri.EscapeDataString(name)}", cancellation);

    public Task<LinkAnswer<PersistentVolumeClaim>> GetClaimAsync(string space, string name, CancellationToken cancellation) =>
        GetAsync<PersistentVolumeClaim>($"/api/v1/namespaces/{space}/persistentvolumeclaims/{Uri.EscapeDataString(name)}",
            cancellation);

    public Task<LinkAnswer<PersistentVolume>> GetPersistentVolumeAsync(string name, CancellationToken cancellation) =>
        GetAsync<PersistentVolume>($"/api/v1/persistentvolumes/{Uri.EscapeDataString(name)}", cancellation);

    public Task<LinkAnswer<Namespace>> GetNamespaceAsync(string name, CancellationToken cancellation) =>
        GetAsync<Namespace>($"/api/v1/namespaces/{Uri.EscapeDataString(name)}", cancellation);

    public Task<LinkAnswer<RuntimeClass>> GetRuntimeClassAsync(string name, CancellationToken cancellation) =>
        GetAsync<RuntimeClass>($"/apis/node.k8s.io/v1/runtimeclasses/{Uri.EscapeDataString(name)}", cancellation);

    public async Task<LinkAnswer<ImmutableArray<Service>>> ListServicesAsync(string space, CancellationToken cancellation)
    {
        LinkAnswer<ObjectList<Service>> list = await GetAsync<ObjectList<Service>>(
            $"/api/v1/namespaces/{space}/services", cancellation);
        return list.Ok
            ? LinkAnswer<ImmutableArray<Service>>.Of([.. list.Value!.Items])
            : LinkAnswer<ImmutableArray<Service>>.Failed(list.Fate, list.Problem);
    }

    public async Task<LinkAnswer<string>> RequestTokenAsync(
        Pod pod, string audience, long expirationSeconds, CancellationToken cancellation)
    {
        string account = pod.Spec.ServiceAccountName.Length > 0 ? pod.Spec.ServiceAccountName : "default";
        var request = new TokenRequest
        {
            Spec = new TokenRequestSpec
            {
                Audiences = audience.Length > 0 ? [audience] : [],
                ExpirationSeconds = expirationSeconds,
                BoundObjectRef = new BoundObjectReference { Kind = "Pod", ApiVersion = "v1", Name = pod.Name, Uid = pod.Metadata.Uid },
            },
        };
        ApiAnswer answer = await client.CreateAsync(
            Bound($"/api/v1/namespaces/{pod.Namespace}/serviceaccounts/{Uri.EscapeDataString(account)}/token"),
            HiveJson.ToNode(request), cancellation);
        return answer.Ok && (string?)answer.Body?["status"]?["token"] is { Length: > 0 } token
            ? LinkAnswer<string>.Of(token)
            : Fail<string>(answer);
    }

    public async Task<LinkAnswer<bool>> AnnounceAbsenceAsync(string node, DateTimeOffset? until, CancellationToken cancellation)
    {
        var annotations = new JsonObject { [NodeAbsence.Annotation] = until is { } end ? Time.From(end).ToString() : null };
        ApiAnswer answer = await client.PatchAsync(
            Bound($"/api/v1/nodes/{Uri.EscapeDataString(node)}"), new JsonObject
            {
                ["metadata"] = new JsonObject { ["annotations"] = annotations },
            }, KubernetesClient.MergePatch, cancellation);
        return answer.Ok ? LinkAnswer<bool>.Of(true) : Fail<bool>(answer);
    }

    public async Task<LinkAnswer<Pod>> CreateMirrorAsync(Pod mirror, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.CreateAsync(
            Bound($"/api/v1/namespaces/{mirror.Namespace}/pods"), HiveJson.ToNode(mirror), cancellation);
        return answer.Ok ? Read<Pod>(answer) : Fail<Pod>(answer);
    }

    public async Task<LinkAnswer<bool>> DeleteMirrorAsync(string space, string name, string uid, CancellationToken cancellation)
    {
        var options = new JsonObject { ["gracePeriodSeconds"] = 0, ["preconditions"] = new JsonObject { ["uid"] = uid } };
        ApiAnswer answer = await client.DeleteAsync(
            Bound($"/api/v1/namespaces/{space}/pods/{Uri.EscapeDataString(name)}"), options, cancellation);
        return answer.Ok || answer.Code is 404 or 409 ? LinkAnswer<bool>.Of(true) : Fail<bool>(answer);
    }

    public async Task<LinkAnswer<Event>> PostEventAsync(Event news, CancellationToken cancellation)
    {
        string collection = $"/api/v1/namespaces/{news.Namespace}/events";
        if (news.Count > 1)
        {
            var patch = new JsonObject
            {
                ["count"] = news.Count,
                ["message"] = news.Message,
                ["lastTimestamp"] = news.LastTimestamp?.ToString(),
            };
            ApiAnswer counted = await client.PatchAsync(Bound($"{collection}/{Uri.EscapeDataString(news.Name)}"), patch,
                KubernetesClient.MergePatch, cancellation);
            if (counted.Code != 404) return counted.Ok ? LinkAnswer<Event>.Of(news) : Fail<Event>(counted);
        }
        ApiAnswer answer = await client.CreateAsync(Bound(collection), HiveJson.ToNode(news), cancellation);
        return answer.Ok ? LinkAnswer<Event>.Of(news) : Fail<Event>(answer);
    }

    public async Task<LinkAnswer<Lease>> RenewNodeLeaseAsync(string node, string nodeUid, CancellationToken cancellation)
    {
        const string Collection = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
        var lease = new Lease
        {
            Metadata = new ObjectMeta
            {
                Name = node,
                Namespace = "kube-node-lease",
                OwnerReferences = [new OwnerReference { ApiVersion = "v1", Kind = "Node", Name = node, Uid = nodeUid }],
            },
            Spec = new LeaseSpec { HolderIdentity = node, LeaseDurationSeconds = 40, RenewTime = MicroTime.From(clock.GetUtcNow()) },
        };
        var patch = new JsonObject { ["spec"] = HiveJson.ToNode(lease.Spec) };
        ApiAnswer answer = await client.PatchAsync(Bound($"{Collection}/{Uri.EscapeDataString(node)}"), patch,
            KubernetesClient.MergePatch, cancellation);
        if (answer.Code == 404) answer = await client.CreateAsync(Bound(Collection), HiveJson.ToNode(lease), cancellation);
        return answer.Ok ? LinkAnswer<Lease>.Of(lease) : Fail<Lease>(answer);
    }

    public ValueTask DisposeAsync()
    {
        if (ownsClient) client.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<LinkAnswer<T>> GetAsync<T>(string path, CancellationToken cancellation) where T : class, new()
    {
        ApiAnswer answer = await client.GetAsync(path, cancellation);
        return answer.Ok ? Read<T>(answer) : Fail<T>(answer);
    }

    public async Task<LinkAnswer<PushedRecords>> GetPushedAsync(string node, string image, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(DroneLimits.ImageRecordTimeout);
        try
        {
            ApiAnswer answer = await client.GetAsync($"/hive/v1/drones/{node}/images?name={Uri.EscapeDataString(image)}", limit.Token);
            if (!answer.Ok || answer.Body?["digests"] is not JsonObject digests) return Fail<PushedRecords>(answer);
            string[] unused = [.. (answer.Body["unused"] as JsonArray ?? []).Select(name => $"{name}")];
            return LinkAnswer<PushedRecords>.Of(new PushedRecords(digests.ToDictionary(pair => pair.Key, pair => $"{pair.Value}"), unused));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return LinkAnswer<PushedRecords>.Failed(LinkFate.Unreachable, "no queen answers");
        }
    }

    public async Task<ImmutableArray<ImageSource>> FindImageAsync(string node, string image, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync($"/hive/v1/drones/{node}/image-sources?name={Uri.EscapeDataString(image)}", cancellation);
        return [.. (answer.Body?["sources"] as JsonArray ?? []).OfType<JsonObject>()
            .Select(source => new ImageSource($"{source["node"]}", $"{source["host"]}", (int?)source["port"] ?? 0))];
    }

    public async Task<LinkAnswer<string>> JudgePeerAsync(string node, string certificatePem, CancellationToken cancellation)
    {
        ApiAnswer answer = await PostAsync($"/hive/v1/drones/{node}/peer", new PeerRequest(certificatePem), cancellation);
        // A queen of an earlier release does not have the route. Images are exchanged during an upgrade as they were before it.
        return answer.Ok || answer.Code == 404
            ? LinkAnswer<string>.Of(LinkJson.Read<PeerAnswer>(answer)?.Problem ?? "")
            : Fail<string>(answer);
    }

    public async Task<LinkAnswer<TokenReview>> ReviewAsync(TokenReview review, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.CreateAsync("/apis/authentication.k8s.io/v1/tokenreviews", HiveJson.ToNode(review), cancellation);
        return answer.Ok ? Read<TokenReview>(answer) : Fail<TokenReview>(answer);
    }

    public async Task<LinkAnswer<SubjectAccessReview>> ReviewAsync(SubjectAccessReview review, CancellationToken cancellation)
    {
        const string Reviews = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        ApiAnswer answer = await client.CreateAsync(Reviews, HiveJson.ToNode(review), cancellation);
        return answer.Ok ? Read<SubjectAccessReview>(answer) : Fail<SubjectAccessReview>(answer);
    }

    /// <summary>The path of a write that the queens refuse if another machine has the node's session.</summary>
    private string Bound(string path) => $"{path}?{SessionRequest.Parameter}={_lease ?? "none"}";

    private Task<ApiAnswer> PostAsync<T>(string path, T body, CancellationToken cancellation) =>
        client.SendAsync(HttpMethod.Post, path, LinkJson.Write(body), KubernetesClient.Json, KubernetesClient.Json, cancellation);

    private static LinkAnswer<T> Read<T>(ApiAnswer answer) where T : class, new()
    {
        Decoded<T> decoded = HiveJson.Read<T>(System.Text.Encoding.UTF8.GetBytes(answer.Body?.ToJsonString() ?? ""));
        return decoded.Ok
            ? LinkAnswer<T>.Of(decoded.Value)
            : LinkAnswer<T>.Failed(LinkFate.Refused, $"the queen's answer cannot be read: {decoded.Error}");
    }

    private static LinkAnswer<T> Fail<T>(ApiAnswer answer) =>
        LinkAnswer<T>.Failed(FateOf(answer.Code, answer.Reason, answer.Message), answer.Message);

    internal static LinkFate FateOf(int code, string? reason, string message) => code switch
    {
        401 when message.Contains(MessageParts.NodeRemoved, StringComparison.Ordinal) => LinkFate.Removed,
        404 => LinkFate.NotFound,
        409 when reason == NodeDispute.Type => LinkFate.Disputed,
        409 when reason == SessionRequest.EarlierBoot => LinkFate.EarlierBoot,
        409 => LinkFate.Conflict,
        0 or 429 or >= 500 => LinkFate.Unreachable,
        _ => LinkFate.Refused,
    };

    /// <summary>Keeps the transition time of a condition that has not changed.</summary>
    private static NodeStatus KeepTransitions(NodeStatus status, NodeStatus known) => status with
    {
        Conditions =
        [
            .. status.Conditions.Select(
                c => known.Conditions.FirstOrDefault(k => k.Type == c.Type && k.Status == c.Status) is { LastTransitionTime: { } since }
                    ? c with { LastTransitionTime = since } : c),
        ],
    };

    private static DesiredPod? TryPod(JsonObject item, Revision fallback)
    {
        Decoded<Pod> pod = HiveJson.Read<Pod>(System.Text.Encoding.UTF8.GetBytes(item.ToJsonString()));
        if (!pod.Ok || pod.Value.Metadata.Uid.Length == 0) return null;
        Revision at = long.TryParse(pod.Value.Metadata.ResourceVersion, NumberStyles.None, CultureInfo.InvariantCulture, out long own)
            ? new Revision(own)
            : fallback;
        return new DesiredPod(new PodUid(pod.Value.Metadata.Uid), pod.Value, at);
    }

    private static Revision Later(Revision at, long revision) => revision > at.Value ? new Revision(revision) : at;
}
