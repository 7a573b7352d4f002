using Hive.Jepsen.Checkers;
using Hive.Jepsen.Clients;
using Hive.Jepsen.Histories;
using Hive.Jepsen.Members;
using Action = Hive.Jepsen.Histories.Action;

namespace Hive.Jepsen.Workloads;

/// <summary>The result of one step of a workload. It becomes an operation of the history.</summary>
public sealed record Done(Action Action, Outcome Outcome, long Revision, string Error);

/// <summary>An operation that has been chosen but not sent.</summary>
public sealed record Step(string Key, Func<MemberClient, CancellationToken, Task<Done>> RunAsync);

/// <summary>
/// Observes the cluster through one member, from before the first operation until after the last.
/// </summary>
/// <param name="Member">The member that it uses.</param>
/// <param name="RunAsync">Records what it observes. Ends by itself after the end of the workload.</param>
public sealed record Observer(int Member, Func<MemberClient, Recorder, CancellationToken, Task> RunAsync);

/// <summary>Generates operations from a seed and checks the results. Thread-safe.</summary>
public interface IWorkload
{
    /// <summary>What the workload needs in addition to queens.</summary>
    MemberNeeds Needs => MemberNeeds.None;

    /// <summary>Called once, before anything else.</summary>
    Task PrepareAsync(Cluster cluster, MemberClient client, CancellationToken cancellation) => Task.CompletedTask;

    IEnumerable<Observer> Observers(int members, int seed) => [];

    /// <summary>Chooses a worker's next operation.</summary>
    Step Next(Random random);

    /// <summary>Completes when the observers of this member are ready for the final operations.</summary>
    Task CatchUpAsync(string member, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Operations that every member must execute after all faults have ended.</summary>
    IEnumerable<Step> Final();

    Verdict Check(IEnumerable<Operation> history);
}

/// <summary>
/// All workloads by their names on the command line. To add one, write its file and add one line
/// here.
/// </summary>
public static class WorkloadCatalog
{
    /// <summary>The workload that runs pods.</summary>
    public const string WithDrones = "deployments";

    private static readonly SortedDictionary<string, Func<Recorder, IWorkload>> Makers = new(StringComparer.Ordinal)
    {
        ["register"] = _ => new RegisterWorkload(comparing: false),
        ["cas"] = _ => new RegisterWorkload(comparing: true),
        ["append"] = _ => new AppendWorkload(),
        ["set"] = _ => new SetWorkload(),
        ["counter"] = _ => new CounterWorkload(),
        ["watch"] = _ => new WatchWorkload(),
        ["lease"] = _ => new LeaseWorkload(),
        ["lock"] = clock => new LockWorkload(clock),
        [WithDrones] = _ => new DeploymentsWorkload(),
        ["objects"] = _ => new ObjectsWorkload(),
    };

    public static IReadOnlyList<string> Names => [.. Makers.Keys];

    public static IWorkload Create(string name, Recorder clock) => Makers[name](clock);
}
