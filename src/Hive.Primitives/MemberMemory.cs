namespace Hive;

/// <summary>
/// What a member knows about its own past: its log, its term and its vote. The numbers are stored
/// and sent to other members, so never reuse one.
/// </summary>
public enum MemberMemory : byte
{
    /// <summary>It has everything that it ever acknowledged.</summary>
    Intact = 0,

    /// <summary>Its files show no loss, but the mark that would prove this is missing.</summary>
    Unconfirmed = 1,

    /// <summary>It has lost something that it may have acknowledged.</summary>
    Lost = 2,

    /// <summary>It has neither files nor a mark. It is new, or it runs on a new disk.</summary>
    Blank = 3,
}
