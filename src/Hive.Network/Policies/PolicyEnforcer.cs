using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Drone.Contracts;
using Hive.Network.Nftables;
using Hive.Network.Pods;
using Hive.Network.Routes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;

namespace Hive.Network.Policies;

/// <summary>
/// Applies the network policies of this node's pods in the kernel. A pod is connected only after a
/// queen has sent its policies and they are in force. While no queen answers, the last known
/// policies stay in force.
/// </summary>
internal sealed class PolicyEnforcer : IDisposable
{
    /// <summary>
    /// Maximum number of remembered pods that may be connected again while no queen answers.
    /// </summary>
    private const int ConfirmedPods = 1_024;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1), AnswerTimeout = TimeSpan.FromSeconds(5);
    private readonly KubernetesClient _client;
    private readonly PodNetwork _pods;
    private readonly NodeNames _names;
    private readonly NodeNetworkOptions _options;
    private readonly string _path, _table, _file;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly CancellationTokenSource _stop = new();
    private readonly SortedDictionary<PodUid, Task<ReceivedPolicies?>> _questions = [];
    private PolicyFile _kept;

    /// <summary>True from the start of a write of the tables until one has succeeded.</summary>
    private volatile bool _isRefused;

    /// <summary>A revision of the kept policies that a later fresh answer has not reached, because the cluster went back.</summary>
    private long _lostRevision;

    /// <summary>The question on its way, and the one that leaves after it.</summary>
    private Task<ReceivedPolicies?> _asked = Task.FromResult<ReceivedPolicies?>(null);
    private Task<ReceivedPolicies?>? _next;
    private readonly Dictionary<NftFamily, NftTable> _tables = [];
    private readonly NetworkEvents? _events;
    private HashSet<(ObjectReference Policy, string Range)> _invalid = [];

    public PolicyEnforcer(
        KubernetesClient client, PodNetwork pods, NodeNames names, NodeNetworkOptions options, NetworkEvents? events = null)
    {
        (_client, _pods, _names, _options, _events) = (client, pods, names, options, events);
        (_path, _table) = ($"/hive/v1/drones/{options.Node}/policies", names.Table("policies"));
        _file = Path.Combine(options.DataDirectory, "network", "policies");
        _kept = PolicyFile.Read(_file) ?? new PolicyFile(null, []);
    }

    /// <summary>Returns the addresses of private Gateways.</summary>
    public Func<IEnumerable<IPAddress>> PrivateAddresses { get; init; } = () => [];

    /// <summary>The policies that allow nothing on this node, because their rules cannot be written.</summary>
    public IReadOnlyList<RefusedRule> Refused { get; private set; } = [];

    /// <summary>Follows the policies until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            ReceivedPolicies? received = await run.IdleAsync(AskAsync(_kept.Received?.Tag ?? "", run.Cancellation));
            // Only a fresh answer tells a queen that is behind from a cluster that went back.
            if (received is not null && IsOutdated(received)) received = await run.IdleAsync(AskAsync("", run.Cancellation));
            if (received is null || IsOutdated(received))
            {
                await run.PauseAsync(RetryAfter);
                continue;
            }
            string? problem = await TakeAsync(received, confirmed: null, run.Cancellation);
            if (problem is null) continue;
            _options.Log.PoliciesRefused(problem);
            await run.PauseAsync(RetryAfter);
        }
    }

    /// <summary>
    /// Asks for the policies that hold for a pod, while its sandbox is still being made. Pods that start at the same time share a question.
    /// </summary>
    public void Prepare(PodUid pod)
    {
        lock (_questions) _questions[pod] = AskSharedAsync();
    }

    /// <summary>Forgets a pod that will not be connected.</summary>
    public void Forget(PodUid pod)
    {
        lock (_questions) _questions.Remove(pod);
    }

    /// <summary>
    /// Applies the policies of a pod before it is connected. Unless the result is Done, the pod
    /// must not be connected yet.
    /// </summary>
    public async Task<OrderOutcome> ProtectAsync(PodUid pod, CancellationToken cancellation)
    {
        Task<ReceivedPolicies?>? question;
        lock (_questions) _questions.Remove(pod, out question);
        ReceivedPolicies? received = await (question ?? AskSharedAsync()).WaitAsync(cancellation);
        // Pods from the node's own manifests can start without any queen.
        bool mayStart = received is not null || pod.Value.StartsWith(PodUid.StaticPrefix, StringComparison.Ordinal)
            || _kept.Confirmed.Contains(pod.Value);
        if (!mayStart) return OrderOutcome.Retry("NetworkNotReady", "no queen has sent the network policies of the pod");
        string? problem = await TakeAsync(received, received is null ? null : pod, cancellation);
        return problem is null
            ? OrderOutcome.Done
            : OrderOutcome.Retry("NetworkNotReady", $"the network policies of the pod cannot be applied: {problem}");
    }

    /// <summary>
    /// Applies all differences in policies, pod addresses, and nodes that answer DNS. Returns null
    /// if everything is in force.
    /// </summary>
    public Task<string?> RefreshAsync(CancellationToken cancellation) => TakeAsync(null, null, cancellation);

    /// <summary>Writes the tables again if another program has damaged them, or the last write has failed. Returns its error.</summary>
    public async Task<string?> RepairAsync(CancellationToken cancellation)
    {
        bool isDamaged = false;
        await _turn.WaitAsync(cancellation);
        try
        {
            foreach (NftTable table in _tables.Values) isDamaged |= table.Check();
        }
        finally
        {
            _turn.Release();
        }
        return isDamaged || _isRefused ? await RefreshAsync(cancellation) : null;
    }

    public async Task RemoveAsync()
    {
        // Until the node has a range, the table is one of IPv4.
        foreach (NftFamily family in _pods.Families.Append(NftFamily.IPv4).Distinct())
        {
            await NftCommand.ApplyAsync(family.Delete(_table), CancellationToken.None);
        }
        File.Delete(_file);
    }

    public void Dispose()
    {
        _stop.Cancel();
        _turn.Dispose();
    }

    /// <summary>
    /// Returns the answer to a request that is sent after this call. At most one request is in
    /// progress. All callers that arrive meanwhile share the next one.
    /// </summary>
    private Task<ReceivedPolicies?> AskSharedAsync()
    {
        lock (_questions) return _next ??= AskAfterAsync(_asked);
    }

    private async Task<ReceivedPolicies?> AskAfterAsync(Task previous)
    {
        // The caller must leave its lock and set _next first.
        await Task.Yield();
        await previous;
        lock (_questions) (_asked, _next) = (_next!, null);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        limit.CancelAfter(AnswerTimeout);
        try
        {
            return await AskAsync("", limit.Token);
        }
        catch (OperationCanceledException)
        {
            // A timeout counts as no answer.
            return null;
        }
    }

    /// <summary>Null if no queen answered, or if this version cannot read the answer.</summary>
    private async Task<ReceivedPolicies?> AskAsync(string after, CancellationToken cancellation)
    {
        long? known = _kept.Received?.Revision;
        ApiAnswer answer = after.Length == 0
            ? await _client.GetAsync(_path, cancellation)
            : await _client.PollAsync($"{_path}?after={after}", cancellation);
        try
        {
            ReceivedPolicies? received = answer.Ok ? answer.Body.Deserialize(PolicyJson.Default.ReceivedPolicies) : null;
            if (after.Length == 0 && received?.Revision < known) Volatile.Write(ref _lostRevision, known.Value);
            return received;
        }
        catch (JsonException unreadable)
        {
            _options.Log.PoliciesRefused($"the queen's answer cannot be read: {unreadable.Message}");
            return null;
        }
    }

    /// <summary>Policies hold even if they cannot be kept for the drone's next start, for example on a full disk.</summary>
    private void Keep(PolicyFile kept)
    {
        try
        {
            kept.Write(_file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _options.Log.PoliciesNotKept(failure.Message);
        }
    }

    private NftTable TableOf(NftFamily family) => _tables.TryGetValue(family, out NftTable? known)
        ? known
        : _tables[family] = new NftTable(
            family, _table, PolicyRuleset.Skeleton(_names, NodeNames.DnsPort, family, _options.Ingress), _options.Repairs);

    /// <summary>Reports each invalid range once. Earlier releases stored policies with such ranges.</summary>
    private void ReportInvalid(NodePolicies policies)
    {
        HashSet<(ObjectReference Policy, string Range)> invalid =
        [
            .. from rules in policies.Rules
               from allowed in rules.Allowed
               from block in allowed.Blocks.Concat(allowed.BlocksIPv6 ?? [])
               where block.Read() is null
               let id = rules.Id.Split('/')
               select (new ObjectReference { ApiVersion = "networking.k8s.io/v1", Kind = "NetworkPolicy", Namespace = id[1], Name = id[2] },
                   block.Except.Prepend(block.Cidr).First(range => AddressText.Range(range) is null)),
        ];
        foreach ((ObjectReference policy, string range) in invalid.Except(_invalid))
        {
            _options.Log.PolicyRangeInvalid(policy.Namespace, policy.Name, range);
            _events?.Warn("InvalidRange", $"\"{range}\" is no valid range, so its ipBlock allows nothing. Write it like 10.9.8.0/24",
                policy);
        }
        _invalid = invalid;
    }

    private NftContents ContentsOf(NodePolicies policies, NftFamily family)
    {
        IReadOnlyDictionary<PodUid, IPAddress> addresses = _pods.AddressesIn(family.Family);
        NodeRange[] nodes = [.. _pods.Nodes.Where(node => node.Family == family.Family)];
        IEnumerable<IPAddress> dns = nodes.Select(node => AddressRange.Gateway(node.Pods));
        IEnumerable<IPAddress> proxies = _pods.Nodes.Select(node => IngressPeer.AddressIn(node.Pods));
        IEnumerable<IPAddress> others = _pods.Nodes.Select(node => node.Address).Where(address => !address.Equals(_options.Address));
        NftContents contents = PolicyRuleset.Write(policies, addresses, dns, family, proxies, others.Concat(PrivateAddresses()));
        IPAddress[] sources = [.. nodes.Where(node => node.Node == _options.Node).SelectMany(ProxySourcesOf)];
        PolicyRuleset.RestrictOwnProxy(contents, policies, addresses, sources);
        return contents;
    }

    private static IPAddress[] ProxySourcesOf(NodeRange node) => [node.Router ?? node.Address, IngressPeer.AddressIn(node.Pods)];

    /// <summary>True for an answer from a queen that is behind.</summary>
    private bool IsOutdated(ReceivedPolicies received) =>
        _kept.Received is { } kept && received.Revision < kept.Revision && kept.Revision != Volatile.Read(ref _lostRevision);

    /// <summary>Stores what is new, and applies the newest policies. Returns null, or the error of nft.</summary>
    private async Task<string?> TakeAsync(ReceivedPolicies? received, PodUid? confirmed, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            PolicyFile next = Merge(received, confirmed);
            if (next.Received is not { } newest) return null;
            bool hasChanged = newest.Tag != _kept.Received?.Tag || next.Confirmed != _kept.Confirmed;
            if (hasChanged) Keep(next);
            _kept = next;
            ReportInvalid(newest.Policies);
            return await WriteTablesAsync(newest.Policies, cancellation);
        }
        finally
        {
            _turn.Release();
        }
    }

    private PolicyFile Merge(ReceivedPolicies? received, PodUid? confirmed)
    {
        PolicyFile next = _kept;
        if (received is not null && !IsOutdated(received)) next = next with { Received = received };
        if (confirmed is not { } pod || next.Confirmed.Contains(pod.Value)) return next;
        return next with { Confirmed = [.. next.Confirmed.TakeLast(ConfirmedPods - 1), pod.Value] };
    }

    private async Task<string?> WriteTablesAsync(NodePolicies policies, CancellationToken cancellation)
    {
        _isRefused = true;
        HashSet<RuleOwner> owners = [.. policies.Rules.Select(PolicyRuleset.OwnerOf)];
        string? problem = null;
        foreach (NftFamily family in _pods.Families)
        {
            NftContents Write(IReadOnlySet<RuleOwner> included) => ContentsOf(PolicyRuleset.Only(policies, included), family);
            problem = await TableOf(family).ApplyAsync(owners, Write, cancellation) ?? problem;
        }
        Refused = [.. policies.Refused ?? [], .. _tables.Values.SelectMany(table => table.Refused)];
        _isRefused = problem is not null;
        return problem;
    }
}
