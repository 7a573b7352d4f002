namespace Hive.Operations;

public static class OperationLimits
{
    /// <summary>How long a controller or a drone may take for one step. A longer obstacle is a trouble.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>A command waits this long for an obstacle. It exceeds <see cref="Patience"/>, after which a workflow may give up.</summary>
    public static readonly TimeSpan CommandPatience = TimeSpan.FromSeconds(90);

    /// <summary>The leader finishes a move whose marks have had no operation for this long.</summary>
    public static readonly TimeSpan AdoptAfter = TimeSpan.FromSeconds(60);

    public static readonly TimeSpan KeepEnded = TimeSpan.FromDays(1);

    public const int Running = 128;

    /// <summary>Less than <see cref="Running"/>, so that one account cannot block the others.</summary>
    public const int RunningOfUser = 32;

    /// <summary>Older ones are deleted early.</summary>
    public const int Ended = 64;

    /// <summary>Further results and warnings are dropped. Errors may fill as many lines again.</summary>
    public const int Lines = 500;

    public const int LineLength = 600;

    /// <summary>The size of a request with its attachment. With its lines, a record must fit into one log entry.</summary>
    public const int RequestBytes = 768 << 10;
}
