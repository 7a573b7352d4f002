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
