using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>
/// The random id under which this process writes to a volume. It is never stored, so a machine that
/// returns from the past has another one. Any thread may call it.
/// </summary>
internal sealed class MountBranch(IReplicaStore store, ReplicaSite site)
{
    private readonly Lock _gate = new();
    private (long Id, long Session)? _drawn;
    private long? _held;

    /// <summary>Changes with each session, because a machine that resumes with its memory mounts nothing.</summary>
    public long Id
    {
        get
        {
            long session = site.CountSessions();
            lock (_gate)
            {
                if (_drawn?.Session != session) _drawn = (store.DrawMountId(), session);
                return _drawn.Value.Id;
            }
        }
    }

    /// <summary>Stays the same during a snapshot, because the leader ends a branch at the last snapshot of a report.</summary>
    public long ReportedId
    {
        get
        {
            lock (_gate) return _held ?? Id;
        }
    }

    /// <summary>Call this before deciding on a snapshot, and <see cref="Release"/> when the report lists that snapshot.</summary>
    public void Hold()
    {
        lock (_gate) _held = Id;
    }

    public void Release()
    {
        lock (_gate) _held = null;
    }

    public void Renew()
    {
        lock (_gate) _drawn = null;
    }

    /// <summary>A branch that has ended gets no further snapshot.</summary>
    public void RenewIfEnded(StandbyRecord record)
    {
        long id = Id;
        bool hasEnded = !record.Admits(id) && record.Branches.Any(branch => branch.Id == id);
        if (hasEnded) Renew();
    }
}
