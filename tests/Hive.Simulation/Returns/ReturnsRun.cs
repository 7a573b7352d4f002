using Hive.Simulation.World;

namespace Hive.Simulation.Returns;

/// <summary>
/// Runs one seed: machines go back in time and the owner recovers the cluster, amid the faults of the
/// scenario "queens". Then all machines boot, and the owner does what Hive says.
/// </summary>
internal sealed class ReturnsRun : IRun
{
    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly Trace _trace;
    private readonly QueensPlan _plan;
    private readonly ReturningQueens _queens;

    public ReturnsRun(RunOptions options)
    {
        _options = options;
        var random = new SimRandom(options.Seed);
        _trace = new Trace(_timeline, options.Trace);
        _plan = ReturningQueens.Draw(random.Fork(), options);
        _queens = new ReturningQueens(_timeline, _trace, random, _plan, options.Mutant, RunFor);
    }

    public void Go()
    {
        _queens.Start();
        RunFor(_plan.Length);
        _queens.Heal();
        _queens.CheckAndRecover(areNodesAway: () => false);
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _plan, broken, detail, _trace.Digest, _timeline.Now, _timeline.Steps, [.. _queens.Counts]);

    private void RunFor(TimeSpan length) => _timeline.RunUntil(_timeline.Now + length);
}
