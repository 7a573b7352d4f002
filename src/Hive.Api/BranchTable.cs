using System.Security.Cryptography;
using System.Text;
using Hive.Api.Callers;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api;

/// <summary>
/// The branches of this queen. They are in memory, and together may use as much as the store's
/// quota. A branch is removed if it was not used for a while. A branch in use is never removed to
/// make room for another, unless it is a guest's.
/// </summary>
internal sealed class BranchTable(IQueen queen, ApiServerOptions options) : IDisposable
{
    private static readonly DecodedKeys Decoded = new(DecodedWeight.Prefix, DecodedWeight.Of);

    private readonly Lock _gate = new();

    /// <summary>Only one branch is made at a time, so that each knows the memory of the others.</summary>
    private readonly Lock _making = new();
    private readonly Dictionary<string, ServedBranch> _branches = new(StringComparer.Ordinal);

    /// <summary>True while the branches may grow.</summary>
    public bool HasRoom => HasRoomFor(0);

    private ApiLimits Limits => options.Limits;

    private IEnumerable<ReadOnlyMemory<byte>> Prefixes =>
        options.BranchPrefixes.Select(prefix => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(prefix));

    /// <summary>Returns the branch for a request. It is in use until <see cref="Release"/> is called.</summary>
    public Outcome<ServedBranch> Use(string name)
    {
        lock (_gate)
        {
            if (_branches.TryGetValue(name, out ServedBranch? branch))
            {
                branch.Requests++;
                return branch;
            }
        }
        return new StatusError(404, "NotFound", $"there is no branch \"{name}\" on this queen: it was deleted, or was not used for long");
    }

    public void Release(ServedBranch branch)
    {
        lock (_gate)
        {
            branch.Requests--;
            branch.UsedAt = options.Time.GetTimestamp();
        }
    }

    /// <summary>Makes a branch of the current cluster and returns its name.</summary>
    /// <param name="isTransaction">The writes to the branch are collected, so that they can be committed.</param>
    /// <param name="guest">See <see cref="ServedBranch.Guest"/>.</param>
    public Outcome<string> Create(bool isTransaction, string? guest, CancellationToken cancellation)
    {
        lock (_making)
        {
            if (guest is not null && MakeRoomForGuest(guest) is { } crowded) return crowded;
            StoreSnapshot now = queen.Store.Snapshot();
            IEnumerable<KeyValue> pairs = Prefixes.SelectMany(prefix => now.Scan(prefix, KeySpace.End(prefix.Span)));
            if (MakeRoom(pairs, guest is null) is { } refused) return refused;
            StoreBranch copy = Copy(now, cancellation);
            var branch = new ServedBranch(copy, queen, options with { IsTransaction = isTransaction }, Decoded, () => HasRoom)
            {
                UsedAt = options.Time.GetTimestamp(),
                MadeAt = now.Revision.Value,
                Guest = guest,
            };
            string name = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));
            lock (_gate) _branches[name] = branch;
            return name;
        }
    }

    /// <summary>Copies the objects of a state. The copy shares their bytes.</summary>
    public StoreBranch Copy(StoreSnapshot of, CancellationToken cancellation)
    {
        StoreError error = StoreBranch.TryMake(of, of.Revision, Prefixes, out StoreBranch? state, cancellation);
        Invariant.Check(error == StoreError.None, $"the newest revision cannot be copied: {error}");
        return state!;
    }

    /// <summary>True if this guest has made the branch.</summary>
    public bool IsOf(string name, string guest)
    {
        lock (_gate) return _branches.GetValueOrDefault(name)?.Guest == guest;
    }

    public bool Remove(string name)
    {
        ServedBranch? removed;
        lock (_gate)
        {
            if (!_branches.Remove(name, out removed)) return false;
        }
        removed.Dispose();
        return true;
    }

    /// <summary>Removes the branches that their users have left, until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            await run.PauseAsync(Limits.BranchTimeout / 10);
            while (RemoveOneUnusedFor(Limits.BranchTimeout))
            {
            }
        }
    }

    public void Dispose()
    {
        ServedBranch[] all;
        lock (_gate)
        {
            all = [.. _branches.Values];
            _branches.Clear();
        }
        foreach (ServedBranch branch in all) branch.Dispose();
    }

    /// <summary>Null if the guest may have another branch. One that the guest has left is removed for it.</summary>
    private StatusError? MakeRoomForGuest(string guest)
    {
        bool IsOwn(ServedBranch branch) => branch.Guest is { } maker && Caller.TenantOf(maker) == Caller.TenantOf(guest);
        lock (_gate)
        {
            if (_branches.Values.Count(IsOwn) < Limits.BranchesOfGuest) return null;
            if (RemoveOneUnusedFor(Limits.BranchInUse, IsOwn)) return null;
        }
        return StatusErrors.NoSpace($"you have {Limits.BranchesOfGuest} plans in progress on this queen; try again in a minute");
    }

    /// <summary>Null if a copy of these pairs fits now.</summary>
    /// <param name="displacesGuests">Guests must not be able to keep an administrator from making a branch.</param>
    private StatusError? MakeRoom(IEnumerable<KeyValue> pairs, bool displacesGuests)
    {
        long stored = 0, weight = 0;
        foreach (KeyValue pair in pairs)
        {
            stored += pair.Key.Length + pair.Value.Length;
            weight += StoreMeter.WeightOf(Decoded, pair.Key.Span, pair.Value.Span);
        }
        if (stored > Limits.BranchBytes)
        {
            return StatusErrors.NoSpace(
                $"the objects of the cluster have {stored >> 20} MiB, but a branch can have at most {Limits.BranchBytes >> 20} MiB");
        }
        if (weight >= Room)
        {
            return StatusErrors.NoSpace($"a copy of the cluster needs {weight >> 20} MiB, but branches may use only {Room >> 20} MiB "
                + "of this queen's memory; delete objects, or give the queens more memory");
        }
        while (Count >= Limits.Branches || !HasRoomFor(weight))
        {
            if (RemoveOneUnusedFor(Limits.BranchInUse)) continue;
            if (displacesGuests && RemoveOneOfGuest()) continue;
            return StatusErrors.NoSpace(
                $"this queen has no room for another branch while its {Count} are in use; delete one, or try again later");
        }
        return null;
    }

    private int Count
    {
        get
        {
            lock (_gate) return _branches.Count;
        }
    }

    private long Room => queen.Status.Space.Quota is > 0 and var quota ? quota : long.MaxValue;

    private bool HasRoomFor(long bytes)
    {
        long room = Room;
        lock (_gate) return _branches.Values.Sum(branch => branch.Bytes) + bytes < room;
    }

    private bool RemoveOneOfGuest()
    {
        lock (_gate) return _branches.FirstOrDefault(entry => entry.Value.Guest is not null).Key is { } name && Remove(name);
    }

    /// <summary>Removes the branch that was unused for longest. False if none was unused for this long.</summary>
    private bool RemoveOneUnusedFor(TimeSpan span, Func<ServedBranch, bool>? among = null)
    {
        lock (_gate)
        {
            string? oldest = _branches.Where(entry => entry.Value.Requests == 0 && options.Time.GetElapsedTime(entry.Value.UsedAt) >= span)
                .Where(entry => among?.Invoke(entry.Value) != false).OrderBy(entry => entry.Value.UsedAt)
                .Select(entry => entry.Key).FirstOrDefault();
            return oldest is not null && Remove(oldest);
        }
    }
}
