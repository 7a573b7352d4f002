namespace Hive.TestKit.Racks;

public enum HarmKind
{
    /// <summary>A request for the web tier's page, at the node port of the harm's machine.</summary>
    FailedPage,

    /// <summary>A request that also needs DNS and the database, at the same port.</summary>
    FailedOrder,

    /// <summary>The client, which the policy does not admit, has connected to the database.</summary>
    OpenPolicy,

    /// <summary>A container was started again.</summary>
    Restart,
    FailedJobPod,

    /// <summary>A pod outside the web tier and the Job was deleted.</summary>
    Replacement,
    LostRow,

    /// <summary>A queen, a drone or an engine has ended by itself.</summary>
    Crash,
}

/// <summary>Something that users would notice. The outage suite says whether a fault explains it.</summary>
public sealed record Harm(HarmKind Kind, int Machine, Period During, string Detail);
