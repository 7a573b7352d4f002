using System.Collections.Concurrent;
using System.Diagnostics;
using Hive.Context;
using Hive.Objects.Contracts;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>One call that shows whether a machine serves something.</summary>
internal sealed record ServingCheck(CheckId Id, Func<CancellationToken, Task<CheckResult>> RunAsync);

/// <summary>Runs the checks of a <see cref="ServingBaseline"/>, before and after the machine changes its program.</summary>
/// <param name="list">Makes the checks from the present objects. It throws <see cref="UpgradeException"/> without queens.</param>
internal sealed class ServingTrial(Func<CancellationToken, Task<List<ServingCheck>>> list)
{
    /// <summary>How long one call over the network may take.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Of more checks of one kind, each namespace gets its share.</summary>
    private const int MostOfKind = 200, SideBySide = 8;

    /// <summary>No check begins later than this in a round.</summary>
    private static readonly TimeSpan LongestRound = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan BaselineLife = TimeSpan.FromMinutes(2), Retry = TimeSpan.FromSeconds(3);

    private readonly Stopwatch _sinceBaseline = new(), _sinceRound = new();
    private ServingBaseline _baseline = new(new HashSet<CheckId>());
    private ServingCheck[] _runtimes = [];

    public bool HasFreshBaseline => _sinceBaseline.IsRunning && _sinceBaseline.Elapsed < BaselineLife;

    /// <summary>Finds out what the machine serves. Returns a summary for the log.</summary>
    public async Task<string> TakeBaselineAsync(IReadOnlyList<string> ignored, CancellationToken cancellation)
    {
        List<ServingCheck> all = await list(cancellation);
        IEnumerable<ServingCheck> chosen = all.Where(check => !check.Id.IsAmong(ignored))
            .GroupBy(check => check.Id.Kind)
            .SelectMany(kind => NodeSight.Share(kind, check => check.Id.Namespace, MostOfKind));
        ConcurrentDictionary<CheckId, CheckResult> results = await RunAsync(chosen, cancellation);
        HashSet<CheckId> served = [.. results.Keys.Where(id => results[id].Problem is null)];
        _baseline = new ServingBaseline(served);
        _runtimes = [.. all.Where(check => check.Id.Kind == MemberChecks.RuntimeKind && served.Contains(check.Id))];
        _sinceBaseline.Restart();
        IEnumerable<string> counts = served.CountBy(id => id.Kind).Select(kind => $"{kind.Key} {kind.Value}").Order(StringComparer.Ordinal);
        IEnumerable<string> failing = results.Keys.Except(served)
            .Where(id => !id.Kind.EndsWith(HostChecks.Protection, StringComparison.Ordinal))
            .Select(id => $"\nfails already: {id} ({results[id].Problem})");
        return $"checks that pass before the upgrade: {string.Join(", ", counts)}{string.Concat(failing)}";
    }

    public void BeginPass()
    {
        _baseline.BeginPass();
        _sinceRound.Reset();
    }

    /// <inheritdoc cref="ServingBaseline.FindLoss"/>
    public async Task<string?> FindLossAsync(CancellationToken cancellation)
    {
        bool mustRest = _sinceRound.IsRunning && _sinceRound.Elapsed < Retry;
        if (mustRest || _baseline.FindLoss() is null) return _baseline.FindLoss();
        List<ServingCheck> present;
        try
        {
            present = await list(cancellation);
        }
        catch (UpgradeException unknown)
        {
            return unknown.Message;
        }
        _baseline.KeepOnly(present.Select(check => check.Id));
        ServingCheck[] due = [.. present.Where(check => _baseline.IsOpen(check.Id)).OrderBy(check => _baseline.HasFailed(check.Id))];
        foreach ((CheckId id, CheckResult result) in await RunAsync(due, cancellation)) _baseline.Note(id, result);
        _sinceRound.Restart();
        return _baseline.FindLoss();
    }

    /// <summary>Finds a runtime that no longer works. A drone without containers shows that only as "not ready".</summary>
    public async Task<string?> FindBrokenRuntimeAsync(CancellationToken cancellation)
    {
        foreach (ServingCheck check in _runtimes)
        {
            CheckResult result = await check.RunAsync(cancellation);
            if (result.Problem is not null) return $"{check.Id}: {result.Problem}";
        }
        return null;
    }

    /// <summary>The kinds run side by side, so that silent Services do not use up the time of the hosts.</summary>
    private static async Task<ConcurrentDictionary<CheckId, CheckResult>> RunAsync(
        IEnumerable<ServingCheck> checks, CancellationToken cancellation)
    {
        var results = new ConcurrentDictionary<CheckId, CheckResult>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = SideBySide, CancellationToken = cancellation };
        var round = Stopwatch.StartNew();
        async ValueTask RunOneAsync(ServingCheck check, CancellationToken stop)
        {
            if (round.Elapsed < LongestRound) results[check.Id] = await check.RunAsync(stop);
        }

        await Task.WhenAll(checks.GroupBy(check => check.Id.Kind).Select(kind => Parallel.ForEachAsync(kind, options, RunOneAsync)));
        return results;
    }
}
