using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Planning;
using Hive.Drone.Shell;
using Hive.Objects;
using SessionRequest = Hive.Objects.Contracts.SessionRequest;

namespace Hive.Drone.Tests.Support;

/// <summary>
/// The queens in the view of one drone, in memory: pods by revision, statuses, objects and events.
/// </summary>
public sealed partial class QueensInMemory : IQueenLink
{
    /// <summary>For tests in which a session ends, or which count renewals.</summary>
    public static readonly TimeSpan ShortSession = TimeSpan.FromSeconds(4);

    private readonly ConcurrentQueue<PodStatus> _history = new();
    private readonly ConcurrentQueue<Event> _events = new();
    private readonly ConcurrentQueue<string> _removed = new();

    /// <summary>By default so long that no session ends because the machine is busy.</summary>
    public TimeSpan SessionLife { get; set; } = TimeSpan.FromSeconds(40);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, DesiredPod> _pods = new(StringComparer.Ordinal);
    private readonly Channel<DesiredMessage> _news = Channel.CreateUnbounded<DesiredMessage>();
    private long _revision = 10;
    private long _session;
    private int _tokens;

    public SortedDictionary<string, ConfigMap> ConfigMaps { get; } = new(StringComparer.Ordinal);
    public SortedDictionary<string, Secret> Secrets { get; } = new(StringComparer.Ordinal);
    public SortedDictionary<string, PersistentVolumeClaim> Claims { get; } = new(StringComparer.Ordinal);
    public SortedDictionary<string, PersistentVolume> Volumes { get; } = new(StringComparer.Ordinal);
    public SortedDictionary<string, RuntimeClass> RuntimeClasses { get; } = new(StringComparer.Ordinal);
    public SortedDictionary<string, Namespace> Namespaces { get; } = new(StringComparer.Ordinal);
    public IReadOnlyList<Event> Events => _events.ToArray();
    public IReadOnlyList<PodStatus> History => [.. _history];
    public IReadOnlyList<string> Removed => _removed.ToArray();
    public Node? Node { get; set; }

    /// <summary>Called by the drone's loop, before a report is stored.</summary>
    public Action<StatusBatch>? Reporting { get; set; }

    /// <summary>The answer about the certificate of any other drone.</summary>
    public LinkAnswer<string> PeerProblem { get; set; } = LinkAnswer<string>.Of("");

    public Task<LinkAnswer<string>> JudgePeerAsync(string node, string certificatePem, CancellationToken cancellation) =>
        Task.FromResult(PeerProblem);

    /// <summary>For each valid token, which is also its user's name, the subresource of nodes that it may read.</summary>
    public SortedDictionary<string, string> TokenRights { get; } = new(StringComparer.Ordinal);
    public List<string> AccessReviews { get; } = [];

    public Task<LinkAnswer<TokenReview>> ReviewAsync(TokenReview review, CancellationToken cancellation) => Task.FromResult(Unreachable
        ? LinkAnswer<TokenReview>.Failed(LinkFate.Unreachable, "no queen answers")
        : LinkAnswer<TokenReview>.Of(review with
        {
            Status = new() { Authenticated = TokenRights.ContainsKey(review.Spec.Token), User = new() { Username = review.Spec.Token } },
        }));

    public Task<LinkAnswer<SubjectAccessReview>> ReviewAsync(SubjectAccessReview review, CancellationToken cancellation)
    {
        ResourceAttributes asked = review.Spec.ResourceAttributes!;
        AccessReviews.Add($"{review.Spec.User} {asked.Verb} {asked.Resource}/{asked.Subresource} {asked.Name}");
        return Task.FromResult(
            LinkAnswer<SubjectAccessReview>.Of(
                review with { Status = new() { Allowed = TokenRights[review.Spec.User] == asked.Subresource } }));
    }

    /// <summary>The next connection fails with this exception, like with a bug.</summary>
    public Exception? Bug { get; set; }

    /// <summary>If set, requests for ConfigMaps wait for this task.</summary>
    public Task? Hold { get; set; }

    /// <summary>If set, searches for nodes with an image wait for this task.</summary>
    public Task? HoldImages { get; set; }

    /// <summary>The number of requests that waited for one of them.</summary>
    public int Held { get; private set; }

    /// <summary>While true, the queens do not answer.</summary>
    public bool Unreachable { get; set; }

    public PodStatus StatusOf(string name)
    {
        lock (_gate) return _pods.TryGetValue(name, out DesiredPod? pod) ? pod.Pod.Status : new PodStatus();
    }

    public string Uid(string name)
    {
        lock (_gate) return _pods[name].Uid.Value;
    }

    public string[] Names()
    {
        lock (_gate) return [.. _pods.Keys];
    }

    public bool Knows(string name)
    {
        lock (_gate) return _pods.ContainsKey(name);
    }

    /// <summary>Changes each pod before it is stored, like a mutating webhook.</summary>
    public Func<Pod, Pod> Admit { get; set; } = pod => pod;

    public void Put(Pod pod)
    {
        pod = Admit(pod);
        lock (_gate)
        {
            var before = new Revision(_revision);
            var desired = new DesiredPod(new PodUid(pod.Metadata.Uid), pod, new Revision(++_revision));
            _pods[pod.Name] = desired;
            _news.Writer.TryWrite(new DesiredMessage.Delta(before, desired.At, [desired], []));
        }
    }

    /// <summary>Like <c>kubectl delete</c>: sets the deletion timestamp and the grace period.</summary>
    public void Delete(string name, long grace)
    {
        lock (_gate)
        {
            Pod pod = _pods[name].Pod;
            Put(pod with
            {
                Metadata = pod.Metadata with { DeletionTimestamp = Time.From(DateTimeOffset.UtcNow), DeletionGracePeriodSeconds = grace },
            });
        }
    }

    /// <summary>Holds the lock throughout, because the drone may report the removal of a pod at any time.</summary>
    public void DeleteAll()
    {
        lock (_gate)
        {
            foreach (string name in Names()) Delete(name, 0);
        }
    }

    public Task<LinkAnswer<Node>> RegisterAsync(Node node, CancellationToken cancellation)
    {
        if (Unreachable) return Away<Node>();
        StringMap notes = AwayUntil is { } end ? StringMap.Of((NodeAbsence.Annotation, Time.From(end).ToString())) : StringMap.Empty;
        Node = node with { Metadata = node.Metadata with { Uid = "node-uid", Annotations = notes } };
        return Task.FromResult(LinkAnswer<Node>.Of(Node));
    }

    public Task<LinkAnswer<Node>> GetNodeAsync(string name, CancellationToken cancellation) =>
        Unreachable ? Away<Node>()
        : Task.FromResult(Node is null ? LinkAnswer<Node>.Failed(LinkFate.NotFound, "not found") : LinkAnswer<Node>.Of(Node));

    /// <summary>The answer to requests for a session.</summary>
    public LinkFate SessionFate { get; set; }

    public ConcurrentQueue<SessionRequest> SessionRequests { get; } = new();

    public Task<LinkAnswer<SessionGrant>> OpenSessionAsync(string node, SessionRequest request, CancellationToken cancellation)
    {
        SessionRequests.Enqueue(request);
        return Unreachable ? Away<SessionGrant>() : Task.FromResult(
            new LinkAnswer<SessionGrant>(SessionFate, new SessionGrant(new LeaseId(++_session), SessionLife), ""));
    }

    public Task<LinkAnswer<TimeSpan>> RenewAsync(string node, LeaseId lease, long sequence, CancellationToken cancellation)
    {
        LastRenewal = sequence;
        return Unreachable ? Away<TimeSpan>() : Task.FromResult(LinkAnswer<TimeSpan>.Of(SessionLife));
    }

    public bool IsQueenSlow { get; set; }

    /// <summary>The number of the drone's newest renewal.</summary>
    public long LastRenewal { get; private set; }

    public async IAsyncEnumerable<DesiredUpdate> FollowPodsAsync(
        string node, Revision reached, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (Bug is { } bug) throw bug;
        DesiredMessage.Complete complete;
        lock (_gate)
        {
            while (_news.Reader.TryRead(out _)) { }
            complete = new DesiredMessage.Complete(new Revision(_revision), [.. _pods.Values]);
        }
        yield return new DesiredUpdate(complete, "");
        await foreach (DesiredMessage message in _news.Reader.ReadAllAsync(cancellation)) yield return new DesiredUpdate(message, "");
    }

    /// <summary>Each report waits for this task.</summary>
    public Task ReportGate { get; set; } = Task.CompletedTask;

    private async Task<LinkAnswer<ImmutableArray<ReportOutcome>>> ReportLaterAsync(
        string node, StatusBatch batch, CancellationToken cancellation)
    {
        await ReportGate.WaitAsync(cancellation);
        return await ReportAsync(node, batch, cancellation);
    }

    public Task<LinkAnswer<ImmutableArray<ReportOutcome>>> ReportAsync(string node, StatusBatch batch, CancellationToken cancellation)
    {
        if (Unreachable) return Away<ImmutableArray<ReportOutcome>>();
        if (!ReportGate.IsCompleted) return ReportLaterAsync(node, batch, cancellation);
        Reporting?.Invoke(batch);
        var outcomes = ImmutableArray.CreateBuilder<ReportOutcome>();
        lock (_gate)
        {
            foreach (PodReport report in batch.Pods)
            {
                if (!_pods.TryGetValue(report.Name, out DesiredPod? pod) || pod.Uid != report.Uid)
                {
                    outcomes.Add(new ReportOutcome(report.Uid, ReportFate.Gone));
                    continue;
                }
                _history.Enqueue(report.Status);
                if (report.Removed)
                {
                    _pods.Remove(report.Name);
                    _removed.Enqueue(report.Name);
                    var before = new Revision(_revision);
                    _news.Writer.TryWrite(new DesiredMessage.Delta(before, new Revision(++_revision), [], [report.Uid]));
                }
                else
                {
                    Put(pod.Pod with { Status = report.Status });
                }
                outcomes.Add(new ReportOutcome(report.Uid, ReportFate.Committed));
            }
        }
        return Task.FromResult(LinkAnswer<ImmutableArray<ReportOutcome>>.Of(outcomes.ToImmutable()));
    }

    /// <summary>The open watches by the name of their object. A test calls one to report a change.</summary>
    public System.Collections.Concurrent.ConcurrentDictionary<string, Action> Watches { get; } = new();

    public async Task WatchAsync(Drone.Volumes.SourceName source, Action changed, CancellationToken cancellation)
    {
        Watches[source.Name] = changed;
        await new TaskCompletionSource().Task.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Watches.TryRemove(source.Name, out _);
    }

    public async Task<LinkAnswer<ConfigMap>> GetConfigMapAsync(string @namespace, string name, CancellationToken cancellation)
    {
        if (Hold is { } hold)
        {
            lock (_gate) Held++;
            await hold.WaitAsync(cancellation);
        }
        return await Find(ConfigMaps, name);
    }

    public async Task<ImmutableArray<ImageSource>> FindImageAsync(string node, string image, CancellationToken cancellation)
    {
        if (HoldImages is { } hold)
        {
            lock (_gate) Held++;
            await hold.WaitAsync(cancellation);
        }
        return [];
    }

    public Task<LinkAnswer<Secret>> GetSecretAsync(string @namespace, string name, CancellationToken cancellation) => Find(Secrets, name);
    public Task<LinkAnswer<PersistentVolumeClaim>> GetClaimAsync(
        string @namespace, string name, CancellationToken cancellation) => Find(Claims, name);
    public Task<LinkAnswer<PersistentVolume>> GetPersistentVolumeAsync(string name, CancellationToken cancellation) => Find(Volumes, name);
    public Task<LinkAnswer<Namespace>> GetNamespaceAsync(string name, CancellationToken cancellation) => Find(Namespaces, name);
    public Task<LinkAnswer<RuntimeClass>> GetRuntimeClassAsync(string name, CancellationToken cancellation) => Find(RuntimeClasses, name);
    public Task<LinkAnswer<ImmutableArray<Service>>> ListServicesAsync(string @namespace, CancellationToken cancellation) =>
        Task.FromResult(LinkAnswer<ImmutableArray<Service>>.Of([]));
    public Task<LinkAnswer<string>> RequestTokenAsync(Pod pod, string audience, long expirationSeconds, CancellationToken cancellation) =>
        Unreachable ? Away<string>() : Task.FromResult(LinkAnswer<string>.Of($"{TokenPrefix}{++_tokens}"));

    public string TokenPrefix { get; init; } = "token-";

    /// <summary>The last announced absence of the drone.</summary>
    public DateTimeOffset? AwayUntil { get; private set; }

    public Task<LinkAnswer<bool>> AnnounceAbsenceAsync(string node, DateTimeOffset? until, CancellationToken cancellation)
    {
        if (Unreachable) return Away<bool>();
        AwayUntil = until;
        return Task.FromResult(LinkAnswer<bool>.Of(true));
    }

    public Task<LinkAnswer<Pod>> CreateMirrorAsync(Pod mirror, CancellationToken cancellation)
    {
        if (Unreachable) return Away<Pod>();
        Pod made = mirror with { Metadata = mirror.Metadata with { Uid = Guid.NewGuid().ToString() } };
        lock (_gate)
        {
            if (_pods.ContainsKey(mirror.Name)) return Task.FromResult(LinkAnswer<Pod>.Failed(LinkFate.Conflict, "already exists"));
            Put(made);
        }
        return Task.FromResult(LinkAnswer<Pod>.Of(made));
    }

    public Task<LinkAnswer<bool>> DeleteMirrorAsync(string @namespace, string name, string uid, CancellationToken cancellation)
    {
        if (Unreachable) return Away<bool>();
        lock (_gate)
        {
            if (_pods.TryGetValue(name, out DesiredPod? pod) && pod.Uid.Value == uid)
            {
                _pods.Remove(name);
                var before = new Revision(_revision);
                _news.Writer.TryWrite(new DesiredMessage.Delta(before, new Revision(++_revision), [], [pod.Uid]));
            }
        }
        return Task.FromResult(LinkAnswer<bool>.Of(true));
    }

    public Pod? Find(string name)
    {
        lock (_gate) return _pods.TryGetValue(name, out DesiredPod? pod) ? pod.Pod : null;
    }

    public Task<LinkAnswer<Event>> PostEventAsync(Event news, CancellationToken cancellation)
    {
        lock (_gate) _events.Enqueue(news);
        return Task.FromResult(LinkAnswer<Event>.Of(news));
    }

    public bool HasEventThatSays(string words)
    {
        lock (_gate) return Events.Any(e => e.Message.Contains(words, StringComparison.Ordinal));
    }

    public Event[] EventsOf(string pod)
    {
        lock (_gate) return [.. Events.Where(e => e.InvolvedObject.Name == pod)];
    }

    public bool HasEvent(string reason)
    {
        lock (_gate) return Events.Any(e => e.Reason == reason);
    }

    public Task<LinkAnswer<Lease>> RenewNodeLeaseAsync(string node, string nodeUid, CancellationToken cancellation) =>
        Task.FromResult(LinkAnswer<Lease>.Of(new Lease()));

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private Task<LinkAnswer<T>> Find<T>(SortedDictionary<string, T> objects, string name)
    {
        if (Unreachable) return Away<T>();
        lock (_gate)
        {
            return Task.FromResult(objects.TryGetValue(name, out T? found)
                ? LinkAnswer<T>.Of(found)
                : LinkAnswer<T>.Failed(LinkFate.NotFound, "not found"));
        }
    }

    private static Task<LinkAnswer<T>> Away<T>() => Task.FromResult(LinkAnswer<T>.Failed(LinkFate.Unreachable, "the queens are away"));
}
