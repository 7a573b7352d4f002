namespace Hive.Drone.Contracts;

/// <summary>The result of an order.</summary>
public enum OrderResult
{
    /// <summary>It was carried out, or there was nothing to do.</summary>
    Done,

    /// <summary>It failed, but may succeed later.</summary>
    Retry,

    /// <summary>It failed permanently: the container's command cannot be run, or the probe failed.</summary>
    Refused,
}

/// <summary>The result of an order, with a message.</summary>
/// <param name="Reason">The reason in Kubernetes' terms, such as <c>ErrImagePull</c> or
/// <c>CreateContainerConfigError</c>.</param>
/// <param name="Value">What was created, such as an image's id.</param>
public sealed record OrderOutcome(OrderResult Result, string Reason = "", string Message = "", string Value = "", int ExitCode = 0)
{
    public static readonly OrderOutcome Done = new(OrderResult.Done);

    /// <summary>A volume keeps its earlier content, because no queen has sent the present one.</summary>
    public static readonly OrderOutcome Stale = new(OrderResult.Done, "Stale");

    /// <summary>A volume is prepared, and is to be prepared again from time to time.</summary>
    public static readonly OrderOutcome Watched = new(OrderResult.Done, "Watched");

    /// <summary>
    /// The container was not started because its time limit had passed: see
    /// <c>Order.StartContainer.StartBefore</c>.
    /// </summary>
    public static readonly OrderOutcome TooLate = Retry("SessionEnded", "the session of this node ended before the container could start");

    /// <summary>True for a started container whose mounts are read-only below their sources too, where it asks for that.</summary>
    public bool HasRecursiveMounts { get; init; }

    /// <summary>What the user should know, whatever the result. Each becomes an event.</summary>
    public IReadOnlyList<OrderWarning> Warnings { get; init; } = [];

    public static OrderOutcome Retry(string reason, string message) => new(OrderResult.Retry, reason, message);
    public static OrderOutcome Refused(string reason, string message) => new(OrderResult.Refused, reason, message);
}

/// <summary>The reason and message of a warning event.</summary>
public sealed record OrderWarning(string Reason, string Message);
