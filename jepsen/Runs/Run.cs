using System.Collections.Concurrent;
using Hive.Jepsen.Checkers;
using Hive.Jepsen.Clients;
using Hive.Jepsen.Histories;
using Hive.Jepsen.Members;
using Hive.Jepsen.Nemeses;
using Hive.Jepsen.Reports;
using Hive.Jepsen.Workloads;

namespace Hive.Jepsen.Runs;

/// <summary>
/// One run: starts the members, runs the workload with faults, ends all faults, makes the final
/// reads, checks the history, and writes history and report into its folder.
/// </summary>
public sealed class Run(RunOptions options, TextWriter console)
{
    private const int WorkersOfOneMember = 2;
    private const int WorkersOfAnyMember = 2;
    private const int FinalTries = 10;
    private static readonly TimeSpan ObserverTimeout = TimeSpan.FromSeconds(30), CatchUpTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Gets the run's folder when the time is up. Workload and faults go on until its task completes.
    /// </summary>
    public Func<string, Task> Overtime { get; init; } = _ => Task.CompletedTask;

    private int Workers => options.Members * WorkersOfOneMember + WorkersOfAnyMember;

    /// <summary>
    /// Maximum pause of a worker between two operations. The average pause determines the rate.
    /// </summary>
    private TimeSpan LongestPause => TimeSpan.FromSeconds(2.0 * Workers / options.Rate);

    /// <summary>
    /// Differs between workloads, so that the rows of a matrix do not all meet the same victims and
    /// the same damage.
    /// </summary>
    private int SeedOfFaults => options.Workload.Aggregate(options.Seed, (seed, letter) => HashCodeOf(seed, letter));

    /// <summary>Members that did not serve again after all faults had ended.</summary>
    private readonly ConcurrentQueue<string> _stuck = [];

    private Recorder _recorder = new();
    private IWorkload _workload = WorkloadCatalog.Create(options.Workload, new Recorder());

    /// <exception cref="MisuseException">A requirement of the run is missing.</exception>
    public async Task<RunResult> ExecuteAsync(CancellationToken cancellation)
    {
        string folder = Path.Combine(options.Store,
            $"{DateTime.UtcNow:yyyyMMdd'T'HHmmss'Z'}-{options.Workload}-{options.Nemesis}-{options.Members}-{options.Seed}");
        Directory.CreateDirectory(folder);
        RunResult result = await JudgeAsync(folder, cancellation);
        await File.WriteAllTextAsync(Path.Combine(folder, "history.edn"), Edn.Write(result.History), CancellationToken.None);
        await File.WriteAllTextAsync(Path.Combine(folder, "report.html"), HtmlReport.Write(result), CancellationToken.None);
        return result;
    }

    private async Task<RunResult> JudgeAsync(string folder, CancellationToken cancellation)
    {
        MemberNeeds needs = _workload.Needs | NemesisCatalog.Needs(options.Nemeses.SelectMany(track => track));
        await using Cluster cluster = await Cluster.StartAsync(options.Programs, options.Members, needs, folder, cancellation);
        await console.WriteLineAsync($"{options.Members} members serve; {cluster.Network.Description}");
        // The clock starts together with the workload.
        _recorder = new Recorder();
        _workload = WorkloadCatalog.Create(options.Workload, _recorder);
        using (MemberClient first = cluster.ConnectToAny(0)) await _workload.PrepareAsync(cluster, first, cancellation);
        var faults = new ConcurrentQueue<FaultSpan>();
        var probes = new Probes(cluster, _recorder);
        long from = _recorder.Now, until;
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var probing = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] observers = [.. _workload.Observers(options.Members, options.Seed).Select(o => ObserveAsync(cluster, o, watching.Token))];
        Task probed = probes.RunAsync(probing.Token);
        try
        {
            until = await WorkUntilTimeIsUpAsync(cluster, folder, faults, cancellation);
            cancellation.ThrowIfCancellationRequested();
            await Task.WhenAll(Enumerable.Range(0, options.Members).Select(m => FinishAsync(cluster, m, cancellation)));
            watching.CancelAfter(ObserverTimeout);
            await Task.WhenAll(observers);
        }
        finally
        {
            await watching.CancelAsync();
            await probing.CancelAsync();
            await Task.WhenAll([.. observers, probed]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        Operation[] history = _recorder.History();
        await console.WriteLineAsync($"checking {history.Length} operations");
        Verdict verdict = _workload.Check(history);
        FaultSpan[] spans = [.. faults.OrderBy(f => f.Until)];
        return new RunResult(options, folder, cluster.Network.Description, history, spans, [.. cluster.Crashes().Union(_stuck)], verdict,
            Progress.LongestStall(history, from, until), [.. Progress.Recoveries(probes.Answers, spans)]);
    }

    /// <returns>When the clients were told to stop. Faults end only after that.</returns>
    private async Task<long> WorkUntilTimeIsUpAsync(
        Cluster cluster, string folder, ConcurrentQueue<FaultSpan> faults, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] tracks = [.. options.Nemeses.Select(
            (kinds, number) => new FaultTrack(cluster, kinds, number, SeedOfFaults, _recorder, faults).RunAsync(stop.Token))];
        Task[] workers = [.. Enumerable.Range(0, Workers).Select(w => WorkAsync(cluster, w, stop.Token, cancellation))];
        await Task.Delay(options.Time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task overtime = Overtime(folder);
        await overtime.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        long until = _recorder.Now;
        await stop.CancelAsync();
        await Task.WhenAll(tracks);
        await Task.WhenAll(workers);
        await overtime;
        return until;
    }

    private async Task ObserveAsync(Cluster cluster, Observer observer, CancellationToken stop)
    {
        using MemberClient client = cluster.Connect(observer.Member);
        await observer.RunAsync(client, _recorder, stop);
    }

    /// <summary>
    /// Runs one client, with one operation at a time. It always uses the same member, unless it
    /// supports fail-over. After an unknown outcome, it gets a new process number.
    /// </summary>
    private async Task WorkAsync(Cluster cluster, int worker, CancellationToken stop, CancellationToken cancellation)
    {
        bool failsOver = worker >= options.Members * WorkersOfOneMember;
        using MemberClient client = failsOver ? cluster.ConnectToAny(worker % options.Members) : cluster.Connect(worker % options.Members);
        var random = new Random(HashCodeOf(options.Seed, worker));
        int process = _recorder.NewProcess();
        while (!stop.IsCancellationRequested)
        {
            Outcome outcome = await PerformAsync(_workload.Next(random), client, process, cancellation);
            if (outcome == Outcome.Unknown) process = _recorder.NewProcess();
            TimeSpan pause = outcome == Outcome.Ok ? random.NextDouble() * LongestPause : PauseAfterFailure;
            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Makes the final reads through one member. Repeats each until it succeeds or the attempts are
    /// used up.
    /// </summary>
    private async Task FinishAsync(Cluster cluster, int member, CancellationToken cancellation)
    {
        try
        {
            await cluster.UntilServingAsync(member, cancellation);
            await cluster.UntilApiAnswersAsync(member, cancellation);
        }
        catch (Exception gone) when (gone is TimeoutException or InvalidOperationException)
        {
            _stuck.Enqueue(gone.Message);
            return;
        }
        using MemberClient client = cluster.Connect(member);
        await CatchUpAsync(client.Member, cancellation);
        int process = _recorder.NewProcess();
        foreach (Step step in _workload.Final())
        {
            for (int i = 0; i < FinalTries && await PerformAsync(step, client, process, cancellation) != Outcome.Ok; i++)
            {
                await Task.Delay(PauseAfterFailure, cancellation);
            }
        }
    }

    /// <summary>A watch that does not deliver acknowledged writes on a healthy member fails the run.</summary>
    private async Task CatchUpAsync(string member, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(CatchUpTimeout);
        try
        {
            await _workload.CatchUpAsync(member, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            _stuck.Enqueue($"{member} serves, but its watches did not reach the newest write within {CatchUpTimeout.TotalSeconds} s");
        }
    }

    private async Task<Outcome> PerformAsync(Step step, MemberClient client, int process, CancellationToken cancellation)
    {
        int index = _recorder.Invoke();
        long invoked = _recorder.Now;
        Done done = await step.RunAsync(client, cancellation);
        _recorder.Complete(new Operation(index, process, step.Key, done.Action, done.Outcome, invoked, _recorder.Now)
        {
            Revision = done.Revision,
            Member = client.Member,
            Error = done.Error,
        });
        return done.Outcome;
    }

    /// <summary>Equal in every process, unlike <see cref="HashCode"/>.</summary>
    private static int HashCodeOf(int seed, int worker) => unchecked(seed * 1_000_003 + worker);
}
