using Hive.TestKit;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>The ways in which a trial goes wrong.</summary>
internal enum Miss
{
    NotRun,
    Unreported,
    Unnamed,
    BadUndo,
    RepairBlamed,
    FalseAlarm,
    FalseRepair,
    BadRemedy,
}

/// <summary>Starts one application, makes the change of one seed, and compares <c>hive why</c> with the oracle.</summary>
internal sealed partial class Trial(int seed, Application application, Oracle oracle, Pace pace, CancellationToken cancellation)
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>A failure that is named rightly is watched at least this long, so that a restart does not count as one.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(10);

    private Told[] _told = [];
    private long _before;

    public int Seed => seed;

    public Change? Change { get; private set; }

    /// <summary>What the oracle saw. Null if the application kept working.</summary>
    public string? Failure { get; private set; }

    public TimeSpan? ReportedAfter { get; private set; }

    public bool HasUndo { get; private set; }

    public Dictionary<Miss, string> Misses { get; } = [];

    private static DateTimeOffset Now => DateTimeOffset.UtcNow;

    /// <summary>The change is the only write of a user in its namespace, so a later revision is that change.</summary>
    private bool IsNamed => _told.Any(one => one.IsRed && one.Blamed > _before) && !_told.Any(one => one.IsRed && one.Blamed <= _before);

    public async Task RunAsync(Func<string[], Task<ToolResult>> hive)
    {
        try
        {
            await StartAsync();
            _before = await application.RevisionAsync();
            Change = await application.ChangeAsync();
            await WatchAsync();
            await UndoAsync(hive);
        }
        catch (Exception failure) when (failure is TimeoutException or InvalidOperationException)
        {
            Note(Miss.NotRun, failure.Message);
        }
        await application.DeleteAsync();
    }

    public override string ToString() => $"seed {seed}: {Change} -> {Failure ?? "keeps working"}"
        + (Failure is not null && ReportedAfter is { } delay ? $", reported after {delay.TotalSeconds:0} s" : "")
        + (Causes is { Length: > 0 } ? $"\n   why: {Causes}" : "")
        + string.Concat(Misses.Select(miss => $"\n   MISS {miss.Key}: {miss.Value}"));

    private void Note(Miss miss, string text) => Misses.TryAdd(miss, text + string.Concat(_told.Select(one => $"\n      {one}")));

    private async Task StartAsync()
    {
        await application.CreateAsync(cronJob: false);
        bool works = await UntilAsync(() => oracle.Works);
        if (pace.AwaitsJobs) await application.CreateAsync(cronJob: true);
        oracle.Restart();
        if (!works || !await UntilAsync(() => oracle.Works && !_told.Any(one => one.IsRed)))
        {
            throw new TimeoutException($"the application does not start: {oracle.Problem}");
        }
    }

    private async Task WatchAsync()
    {
        DateTimeOffset changed = Now;
        DateTimeOffset? redSince = null;
        oracle.Restart();
        bool hasEnded = await UntilAsync(() =>
        {
            bool isRed = _told.Any(one => one.IsRed);
            redSince = isRed ? redSince ?? Now : null;
            if (oracle.FailsSince is { } since)
            {
                ReportedAfter = isRed ? ReportedAfter ?? Now - since : null;
                return Now - since >= (IsNamed ? Lasting : pace.Report);
            }
            bool isCalm = oracle.LastFailure < changed || Now - oracle.LastFailure > pace.Report;
            if (isCalm && Now - redSince >= pace.Tolerance) Note(Miss.FalseAlarm, "red, while requests and Jobs work");
            bool isWatched = Now - changed >= pace.Watch && !pace.Harmful.Contains(seed);
            return oracle.Works && isWatched && (!isRed || (isCalm && Now - redSince > pace.Report));
        });
        if (!hasEnded) throw new TimeoutException($"the application neither works nor keeps failing: {oracle.Problem}");
        if (oracle.FailsSince is null) return;
        // A diagnosis may come before the first failed request or Job.
        Misses.Remove(Miss.FalseAlarm);
        Failure = oracle.Problem;
        if (ReportedAfter is null) Note(Miss.Unreported, $"nothing is red after {pace.Report.TotalSeconds} s");
        else if (!IsNamed) Note(Miss.Unnamed, "the change is not named, or another one is");
    }

    /// <summary>An undo has mended if requests and Jobs work, and its diagnosis is gone.</summary>
    private async Task UndoAsync(Func<string[], Task<ToolResult>> hive)
    {
        if (_told.Where(one => one.Undo is not null).DistinctBy(one => one.Undo).ToArray() is not [var offer, .. var others]) return;
        HasUndo = true;
        if (others.Length > 0) Note(Miss.BadUndo, "one change has several undos");
        long broken = await application.RevisionAsync();
        foreach (string[] words in offer.Undo!.Split(" && ").Select(command => command.Split(' ')[1..]))
        {
            ToolResult result = await hive(words[0] == "rollback" ? [.. words, "--yes"] : words);
            if (result.ExitCode == 0) continue;
            Note(Miss.BadUndo, result.All);
            return;
        }
        oracle.Restart();
        bool IsWell() => oracle.Works && !_told.Any(one => one.IsRed || one.Id == offer.Id);
        bool isMended = await UntilAsync(IsWell, () =>
        {
            if (_told.Any(one => one.Blamed > broken)) Note(Miss.RepairBlamed, $"after {offer.Undo}");
        });
        if (!isMended) Note(Miss.BadUndo, $"after {offer.Undo}: {(oracle.Works ? "the diagnosis stays" : oracle.Problem)}");
    }

    /// <summary>Sends a request and asks why at each tick. Returns false if the condition is not met in time.</summary>
    private async Task<bool> UntilAsync(Func<bool> condition, Action? check = null)
    {
        using var ticks = new PeriodicTimer(Tick);
        for (DateTimeOffset end = Now + pace.Recovery; Now < end; await ticks.WaitForNextTickAsync(cancellation))
        {
            await oracle.LookAsync();
            _told = await application.WhyAsync();
            check?.Invoke();
            if (condition()) return true;
        }
        return false;
    }
}
