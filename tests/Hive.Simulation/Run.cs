using System.Collections.Immutable;
using Hive.Simulation.Pods;
using Hive.Simulation.Stalls;
using Hive.Simulation.World;

namespace Hive.Simulation;

/// <summary>Which part of the system is simulated.</summary>
internal enum Scenario
{
    /// <summary>Consensus, journal and store on simulated machines.</summary>
    Queens,

    /// <summary>Scheduler, controllers and drones over one store, on simulated container runtimes.</summary>
    Pods,

    /// <summary>All members are equally slow, and must keep a leader and their clients.</summary>
    Slow,

    /// <summary>Drones renew their sessions while all members are slow, or while leaders are deposed.</summary>
    Sessions,

    /// <summary>One member at a time half works for long, and the others must serve its clients.</summary>
    Stalls,

    /// <summary>The machines of <see cref="Queens"/> have addresses, and are copied and moved.</summary>
    Moves,

    /// <summary>The machines of <see cref="Queens"/> go back in time, and the owner recovers the cluster.</summary>
    Returns,

    /// <summary>The cluster of <see cref="Pods"/> runs a database on volumes of the class <c>standby</c>.</summary>
    Standby,

    /// <summary>Each machine has a queen of <see cref="Returns"/> and a drone of <see cref="Standby"/>, and goes back as a whole.</summary>
    Machines,

    /// <summary>The nodes that may hold one address, on one segment.</summary>
    Addresses,

    /// <summary>The guards of one node's encrypted network, on a twin of its kernel.</summary>
    Encryption,

    /// <summary>The leader of <see cref="Pods"/> drains nodes and moves claims of the class <c>local</c>.</summary>
    Operations,

    /// <summary>The owner of <see cref="Standby"/> moves, rolls back and consents through operations.</summary>
    Rollbacks,

    /// <summary>The volumes of <see cref="Standby"/> have sizes, and go through reboots, changes of class, damage and deletion.</summary>
    Copies,
}

/// <summary>The options of a run.</summary>
/// <param name="Without">Faults to leave out, to reduce a failing run.</param>
/// <param name="Length">Length of the phase with faults; null for the choice of the seed.</param>
internal sealed record RunOptions(
    ulong Seed, Mutant Mutant = Mutant.None, Faults Without = Faults.None, TimeSpan? Length = null, TextWriter? Trace = null)
{
    public Scenario Scenario { get; init; } = Mutations.ScenarioOf(Mutant);
}

/// <summary>The result of a run.</summary>
/// <param name="Counts">How often each type of event happened, for the output.</param>
internal sealed record RunResult(
    RunOptions Options, IPlan Plan, string? Broken, string? Detail, ulong Digest, TimeSpan Simulated, long Steps,
    ImmutableArray<(string What, long Count)> Counts)
{
    /// <summary>
    /// The value of <see cref="Broken"/> if production code threw an unexpected exception. A real
    /// process would have crashed.
    /// </summary>
    public const string Crashed = "crash";

    /// <summary>Null in a scenario that does not measure it.</summary>
    public Pods.Checkers.Coverage? Coverage { get; init; }

    public ulong Seed => Options.Seed;
}

/// <summary>One run of one seed in a scenario.</summary>
internal interface IRun
{
    void Go();

    RunResult Result(string? broken, string? detail);
}

internal static class Run
{
    /// <summary>Runs a seed twice. Different traces are a broken promise too.</summary>
    public static RunResult Twice(RunOptions options)
    {
        RunResult first = Execute(options), second = Execute(options);
        if (first.Digest == second.Digest) return first;
        return first with { Broken = "runs-are-repeatable", Detail = $"the digests are {first.Digest:x16} and {second.Digest:x16}" };
    }

    /// <summary>
    /// Runs a seed. The result contains a broken promise or a broken invariant of production code.
    /// </summary>
    public static RunResult Execute(RunOptions options)
    {
        IRun run = options.Scenario switch
        {
            Scenario.Slow => new SlowRun(options),
            Scenario.Sessions => new Renewals.SessionsRun(options),
            Scenario.Pods => new PodsRun(options),
            Scenario.Standby or Scenario.Rollbacks or Scenario.Machines => new Failovers.StandbyRun(options),
            Scenario.Copies => new Copies.CopiesRun(options),
            Scenario.Returns => new Returns.ReturnsRun(options),
            Scenario.Stalls => new StallsRun(options),
            Scenario.Addresses => new Addresses.AddressesRun(options),
            Scenario.Encryption => new Encryption.EncryptionRun(options),
            Scenario.Operations => new Operations.OperationsRun(options),
            _ => new QueensRun(options),
        };
        try
        {
            run.Go();
            return run.Result(null, null);
        }
        catch (Violation violation)
        {
            return run.Result(violation.Promise, violation.Message);
        }
        catch (InvariantViolation violation)
        {
            return run.Result("invariant", $"{violation.Message}\n{violation.StackTrace}");
        }
        catch (Exception error)
        {
            // Any exception of production code would have ended a real process.
            return run.Result(RunResult.Crashed, error.ToString());
        }
    }
}
