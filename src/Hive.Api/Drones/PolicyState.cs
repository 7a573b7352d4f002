using System.Net;
using System.Text;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>The planner for the state at one revision.</summary>
public sealed record PlannerAt(long Revision, PolicyPlanner Planner);

/// <summary>
/// Keeps the planner of network policies up to date. The cost of a changed pod does not depend on the number of pods. Only a changed
/// policy or namespace rebuilds the planner. Without policies, pods are not read.
/// </summary>
public sealed class PolicyState : IDisposable
{
    /// <summary>Maximum number of changed pods that wait for the next question. With more, the planner is rebuilt.</summary>
    private const int MaxChangedPods = 10_000;

    private static readonly byte[] Pods = PrefixOf<Pod>(), Policies = PrefixOf<NetworkPolicy>(), Namespaces = PrefixOf<Namespace>();
    private readonly KeyValueStore _store;
    private readonly ObjectStorage _storage;
    private readonly IPAddress _dns;
    private readonly Lock _making = new(), _changes = new();
    private readonly SortedSet<string> _changedPods = new(StringComparer.Ordinal);
    private bool _isStale = true;
    private volatile bool _hasChanged = true;
    private volatile bool _hasPolicies;
    private PlannerAt? _current;
    private TaskCompletionSource? _changed;

    public PolicyState(IQueen queen, ObjectStorage storage, IPAddress dns)
    {
        (_store, _storage, _dns) = (queen.Store, storage, dns);
        _store.Changed += OnChanged;
        _store.Installed += OnInstalled;
    }

    /// <summary>
    /// Ends at the next change of a policy or namespace, or of a pod if there are policies. Take it before <see cref="Current"/>, so that
    /// no change is missed.
    /// </summary>
    public Task Changed
    {
        get
        {
            var signal = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _changed, signal, null) ?? signal).Task;
        }
    }

    public PlannerAt Current
    {
        get
        {
            lock (_making)
            {
                if (!_hasChanged && _current is { } known) return known;
                string[] pods;
                bool isStale;
                lock (_changes)
                {
                    (isStale, pods) = (_isStale || _current is null, [.. _changedPods]);
                    _isStale = _hasChanged = false;
                    // Until the policies are read, a change of a pod may matter.
                    if (isStale) _hasPolicies = true;
                    _changedPods.Clear();
                }
                // Taken after the changes, so that all of them are in it.
                StoreSnapshot state = _store.Snapshot();
                return _current = new PlannerAt(state.Revision.Value,
                    isStale ? Make(state) : _hasPolicies ? _current!.Planner.With(
                        pods.Select(pod => Find(state, pod))) : _current!.Planner);
            }
        }
    }

    public void Dispose()
    {
        _store.Changed -= OnChanged;
        _store.Installed -= OnInstalled;
    }

    private PolicyPlanner Make(StoreSnapshot state)
    {
        NetworkPolicy[] policies = [.. _storage.Scan<NetworkPolicy>(state, "")];
        _hasPolicies = policies.Length > 0;
        if (!_hasPolicies) return new PolicyPlanner([], [], [], _dns);

        Service? service = _storage.Find<Service>(state, DnsService.Namespace, DnsService.Name)?.Value;
        IPAddress[] dns = DnsService.AddressesOf(service, _dns);
        return new PolicyPlanner(policies, _storage.Scan<Namespace>(state, ""), _storage.Scan<Pod>(state, ""), dns);
    }

    /// <param name="pod">As <c>NAMESPACE/NAME</c>.</param>
    private KeyValuePair<string, Pod?> Find(StoreSnapshot state, string pod)
    {
        int slash = pod.IndexOf('/', StringComparison.Ordinal);
        return new(pod, slash < 0 ? null : _storage.Find<Pod>(state, pod[..slash], pod[(slash + 1)..])?.Value);
    }

    /// <summary>On the apply thread: compares keys and no more.</summary>
    private void OnChanged(RevisionChanges changes)
    {
        bool isOurs = false;
        lock (_changes)
        {
            foreach (StoreEvent change in changes.Events)
            {
                ReadOnlySpan<byte> key = change.Kv.Key.Span;
                if (key.StartsWith(Pods))
                {
                    if (!_isStale) _changedPods.Add(Encoding.UTF8.GetString(key[Pods.Length..]));
                    _isStale |= _changedPods.Count > MaxChangedPods;
                }
                else if (key.StartsWith(Policies) || key.StartsWith(Namespaces)) _isStale = true;
                else continue;
                isOurs = true;
            }
            if (_isStale) _changedPods.Clear();
            if (isOurs) _hasChanged = true;
            isOurs &= _isStale || _hasPolicies;
        }
        if (isOurs) Interlocked.Exchange(ref _changed, null)?.TrySetResult();
    }

    private void OnInstalled(StoreSnapshot state)
    {
        lock (_changes) _isStale = _hasChanged = true;
        Interlocked.Exchange(ref _changed, null)?.TrySetResult();
    }

    private static byte[] PrefixOf<T>() where T : HiveObject => KeySpace.Bytes(ObjectStorage.PrefixOf(KindOf<T>.Definition, ""));
}
