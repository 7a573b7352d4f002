using System.Diagnostics.CodeAnalysis;

namespace Hive.Operations;

/// <summary>The cluster has refused a question or a step, or a check has failed. The message is one line for the user.</summary>
[SuppressMessage("Naming", "CA1710", Justification = "The facts of a decision also hold refusals as values.")]
public class OperationRefusal(string message) : Exception(message)
{
    public const int Unauthorized = 401;
    public const int Forbidden = 403;
    public const int NotFound = 404;
    public const int Conflict = 409;
    public const int Gone = 410;
    public const int Locked = 423;

    /// <summary>The cluster may not take the next step in its own name.</summary>
    public const int NeedsUser = 428;

    public const int TooManyRequests = 429;
    public const int Unavailable = 503;
    public const int TimedOut = 504;

    /// <summary>The HTTP status of the refusal. Zero for a failed check.</summary>
    public int Code { get; init; }

    /// <summary>True if the same request may work a moment later.</summary>
    public bool IsPassing => Code is Conflict or Locked or TooManyRequests or Unavailable or TimedOut;

    public bool LacksRights => Code is Unauthorized or Forbidden;
}
