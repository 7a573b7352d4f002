namespace Hive.Queen;

/// <summary>Holds back reads without a barrier while a member is behind its state from before a restart.</summary>
public static class RestartWait
{
    /// <summary>The error for a client.</summary>
    public const string Refusal =
        "this member has restarted, and may lack writes that it had applied before. Ask another member, or start the others. "
        + "If most members are lost for good, stop this one and run `hive recover`, or start `hive etcd` once with --force-new-cluster";

    /// <summary>Enough for an election. It is below etcdctl's timeout of 5 s, so that its user sees the error.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns false if the member is still behind after a short wait.</summary>
    public static async ValueTask<bool> MayServeAsync(IQueen queen, CancellationToken cancellation)
    {
        for (TimeSpan waited = TimeSpan.Zero; queen.IsBehindLastRun; waited += Pause)
        {
            if (waited >= Longest) return false;
            await Task.Delay(Pause, TimeProvider.System, cancellation);
        }
        return true;
    }
}
