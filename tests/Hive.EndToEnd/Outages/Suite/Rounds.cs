using Hive.EndToEnd.Holdings;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>
/// Runs rounds on one cluster. A round begins healthy, runs its situations under traffic, waits until the
/// cluster is healthy again, and compares the harm with the <see cref="Promises"/>.
/// </summary>
public sealed class Rounds(RackOptions options, Action<string> say) : IAsyncDisposable
{
    /// <summary>The cluster must stay healthy for this time, because a fault may show its effects late.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(6);
    private readonly Rack _rack = new(options, say);
    private readonly HashSet<string> _rows = [];
    private Application? _application;
    private int _count;

    /// <summary>
    /// If true, the effects of a fault on requests last exactly until the cluster is healthy again, and not
    /// for a fixed time. The verdict then does not depend on speed.
    /// </summary>
    public bool IsIndependentOfSpeed { get; init; }

    /// <summary>Null unless the last round had one <see cref="MachineFault"/>, and came to its end.</summary>
    public Cost? LastCost { get; private set; }

    private Application Application => _application!;

    public Task TakeCensusAsync(CancellationToken cancellation) => Census.MustBeCleanAsync(_rack, cancellation);

    /// <summary>Starts the cluster first, if this is its first round.</summary>
    /// <returns>The broken promises. The cluster is of no further use if there are any.</returns>
    public async Task<string[]> RunAsync(IReadOnlyList<Act> acts, CancellationToken cancellation)
    {
        string[] broken;
        LastCost = null;
        try
        {
            if (_application is null) await StartAsync(cancellation);
            broken = await PlayAsync(acts, $"job-{++_count}", cancellation);
        }
        catch (Exception failure) when (failure is TimeoutException or InvalidOperationException && !cancellation.IsCancellationRequested)
        {
            broken = [failure.Message];
        }
        if (broken.Length > 0 && _application is not null) await KeepObjectsAsync();
        return broken;
    }

    public async ValueTask DisposeAsync()
    {
        _application?.Dispose();
        await _rack.DisposeAsync();
    }

    public async Task StartAsync(CancellationToken cancellation)
    {
        say($"starting {Rack.Size} machines with the runtime {Engines.Name(options.Runtime)}");
        await _rack.StartAsync(cancellation);
        _application = new Application(_rack);
        await _application.InstallAsync(cancellation);
    }

    private async Task<string[]> PlayAsync(IReadOnlyList<Act> acts, string job, CancellationToken cancellation)
    {
        if (acts is [{ Role: { } role } only]) acts = [only with { Machine = await Roles.CastAsync(_rack, role, cancellation) }];
        PodState[] before = await Application.PrepareAsync(job, cancellation);
        string[] rowsBefore = await Application.RowsAsync(cancellation);
        int? leader = null;
        await Wait.UntilAsync(async () => (leader = await _rack.View.LeaderAsync()) is null ? "no queen leads" : null, cancellation);
        say($"healthy; the leader is on machine {leader}");

        TimeSpan start = Period.Now;
        await using var traffic = new Traffic(Application, job);
        await using Witness? witness = IsIndependentOfSpeed ? null : new Witness(_rack.View);
        Measurement?[] measured = await Task.WhenAll(acts.Select(async act =>
        {
            await Task.Delay(act.Delay, cancellation);
            Machine leading = _rack.Machines[leader!.Value - 1];
            Machine hit = act.Machine == Plan.Leader ? leading : _rack.Machines[act.Machine - 1];
            var scene = new Scene(_rack, hit, leading, act.Length, say, cancellation)
            {
                Parts = act.Parts,
                Observed = acts.Count == 1 ? (Application, traffic) : null,
            };
            await act.Situation.RunAsync(scene);
            return scene.Measurement;
        }));
        TimeSpan end = Period.Now, recovery = await RecoverAsync(cancellation);
        await traffic.StopAsync();

        _rows.UnionWith(traffic.AcknowledgedRows);
        Period round = Period.Since(start);
        Harm[] harms =
        [
            .. traffic.Harms, .. _rack.Machines.SelectMany(machine => machine.TakeCrashes()),
            .. Changes(before, await Application.PodsAsync(cancellation), round),
            .. Losses(rowsBefore, await Application.RowsAsync(cancellation), round),
        ];
        if (measured is [{ } one]) LastCost = Cost.Of(one, harms);
        if (LastCost is { } cost) say($"whole after {cost.Whole.TotalSeconds:0.0} s; the command took {cost.Command.TotalSeconds:0.0} s");
        await Application.FinishAsync(job, cancellation);
        await Wait.UntilAsync(_rack.View.StatesProblemAsync, cancellation);

        say($"healthy {recovery.TotalSeconds:0} s after the end; {traffic.Requests} requests, {traffic.AcknowledgedRows.Count} rows");
        Fault[] faults = _rack.TakeFaults();
        var promises = new Promises(faults, options.Runtime);
        ILookup<bool, Harm> allowed =
            harms.ToLookup(harm => IsIndependentOfSpeed ? promises.AllowUntil(harm, end + recovery) : promises.Allow(harm));
        foreach (string line in Summarize(allowed[true], start)) say($"allowed: {line}");
        ILookup<bool, string> untold = (witness is null ? [] : Testimony.Judge(harms, faults, await witness.StopAsync()))
            .ToLookup(outage => outage.IsBroken, outage => outage.Text);
        foreach (string line in untold[false]) say(line);
        return [.. Summarize(allowed[false], start), .. untold[true]];
    }

    /// <returns>The time until the cluster was healthy for good.</returns>
    private async Task<TimeSpan> RecoverAsync(CancellationToken cancellation)
    {
        TimeSpan start = Period.Now, lastProblem = start;
        await Wait.UntilAsync(async () =>
        {
            string? problem = await Application.ProblemAsync(jobs: Rack.Size);
            if (problem is not null) lastProblem = Period.Now;
            return problem ?? (Period.Now - lastProblem < Calm ? "the cluster does not stay healthy" : null);
        }, cancellation);
        return lastProblem - start;
    }

    private static IEnumerable<Harm> Changes(PodState[] before, PodState[] after, Period round)
    {
        foreach (PodState pod in before)
        {
            PodState? now = after.FirstOrDefault(other => other.Uid == pod.Uid);
            if (now is not null && now.Container != pod.Container) yield return new(HarmKind.Restart, pod.Machine, round, pod.Name);
            if (now is not null || pod.App == Application.Web) continue;
            yield return new(pod.App == Application.Job ? HarmKind.FailedJobPod : HarmKind.Replacement, pod.Machine, round, pod.Name);
        }
    }

    /// <summary>The database counts its own starts, so this does not depend on what the drone reports.</summary>
    private IEnumerable<Harm> Losses(string[] before, string[] after, Period round) =>
        _rows.Except(after).Select(row => new Harm(HarmKind.LostRow, Application.DatabaseMachine, round, row)).Concat(
            after.Where(row => row == "start").Skip(before.Count(row => row == "start"))
                .Select(_ => new Harm(HarmKind.Restart, Application.DatabaseMachine, round, "a start in the database's rows")));

    private static IEnumerable<string> Summarize(IEnumerable<Harm> harms, TimeSpan start) =>
        harms.GroupBy(harm => (harm.Kind, harm.Machine)).OrderBy(group => group.Key).Select(group =>
        {
            double[] seconds = [.. group.Select(harm => (harm.During.From - start).TotalSeconds)];
            string when = seconds.Max() == 0 ? "" : $", from second {seconds.Min():0.0} to {seconds.Max():0.0}";
            string details = string.Join("; ", group.Select(harm => harm.Detail).Distinct().Take(4));
            return $"{group.Count()} x {group.Key.Kind} on machine {group.Key.Machine}{when} ({details})";
        });

    private async Task KeepObjectsAsync()
    {
        ToolResult objects = await _rack.KubectlAsync(
            null, "get", "nodes,pods,jobs,replicasets,endpointslices,events", "--output", "yaml", "--request-timeout", "10s");
        await File.WriteAllTextAsync(Path.Combine(options.Logs, "objects.yaml"), objects.Output + objects.Error);
    }
}
