namespace Hive.Standby;

/// <summary>The timers of one volume, in seconds of log time. They live in the leader's memory, so a transfer writes no entry.</summary>
public sealed class LagWatch
{
    private (long Epoch, string? Standby)? _watched;

    /// <summary>The standby has all writes from before this time.</summary>
    internal long ProtectedAt { get; private set; }

    /// <summary>When the standby last answered, took transfers, and could take the pods.</summary>
    internal long WellAt { get; private set; }

    internal void Observe(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (_watched != (record.Epoch, record.Standby))
        {
            _watched = (record.Epoch, record.Standby);
            ProtectedAt = record.LateSince ?? group.Now;
            WellAt = group.Now;
        }
        if (volume.CurrentPrimaryReport?.LagSeconds is { } lag) ProtectedAt = group.Now - lag;

        bool answers = volume.ReportOf(record.Standby) is { IsBroken: false, HasFolder: false };
        bool receives = volume.LastPrimaryReport?.TransferProblem is null;
        if (answers && receives && group.Takes(record.Standby)) WellAt = group.Now;
    }
}
