namespace Hive.Raft;

/// <summary>
/// Answers repair requests of members with a damaged log. Every member does this in every role. It
/// sends the requested entries that it holds and does not answer for others. An entry's identity
/// determines its content, so terms and the commit index do not matter here.
/// </summary>
internal static class RepairAnswers
{
    /// <summary>
    /// Maximum number of runs in one answer, and maximum number of entries examined for it. The
    /// other member continues from the lowest one.
    /// </summary>
    internal const int MaxRuns = 256;
    private const int MaxSteps = 65_536;

    public static void Answer(RaftCore core, LineageRequest request)
    {
        var lineage = new Lineage(request.Entry);
        for (int steps = 0; steps < MaxSteps && lineage.RunCount < MaxRuns && core.Log.TermBefore(lineage.Lowest) is { } term; steps++)
        {
            lineage.Extend(term);
        }
        if (lineage.Lowest != request.Entry) core.Outbox.Send(new LineageResponse(core.Self, request.From, request.Entry, lineage.Runs));
    }

    public static void Answer(RaftCore core, CopyRequest request)
    {
        var copies = new List<Entry>();
        core.Log.ReadCopies(request.First, request.Last, core.Options.Limits.AppendBytes, copies);
        var snapshot = core.SnapshotFor(request.From);
        if (copies.Count > 0) core.Outbox.Send(new CopyResponse(core.Self, request.From, [.. copies]));
        else if (request.OrSnapshot && snapshot.Index >= request.First.Index)
        {
            core.Outbox.Send(new InstallSnapshot(core.Self, request.From, Term.Zero, snapshot));
        }
    }
}
