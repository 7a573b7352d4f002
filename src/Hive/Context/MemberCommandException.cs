namespace Hive.Context;

/// <summary>
/// The cluster or this command refused a change of the membership. The message says why, and what
/// to do.
/// </summary>
internal sealed class MemberCommandException(string message) : Exception(message);
