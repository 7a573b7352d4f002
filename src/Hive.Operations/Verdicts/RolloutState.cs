namespace Hive.Operations.Verdicts;

public enum RolloutStage
{
    /// <summary>It goes on by itself.</summary>
    Underway,

    /// <summary>Something stands in its way, which may still pass.</summary>
    Hindered,

    Failed,
    Done,
}

/// <summary>The verdict on one object: how far it has come.</summary>
public sealed record RolloutState(WaitTarget Target, RolloutStage Stage, string Text)
{
    /// <summary>The pods of the wanted version.</summary>
    public IReadOnlyList<PodRun> Pods { get => field ?? []; init; }

    /// <summary>Null unless the object is a workload whose template can change.</summary>
    public WorkloadVersion? Version { get; init; }

    public bool Has(Pod pod) => Pods.Any(run => run.Uid == pod.Metadata.Uid);

    /// <summary>Returns the state of an object in which <c>hive why</c> has found a failure.</summary>
    public RolloutState WithFailure(string rule, string summary)
    {
        bool passesByItself = rule == "certificate-waits";
        return this with { Stage = passesByItself ? RolloutStage.Underway : RolloutStage.Hindered, Text = summary };
    }
}

/// <summary>The answer to a <see cref="RolloutQuestion"/>.</summary>
/// <param name="IsCut">True if the request's budget has left out diagnoses, or if the caller may not list all workloads.</param>
public sealed record RolloutList(IReadOnlyList<RolloutState> Items, bool IsCut = false);
