using Hive.Raft;

namespace Hive.Queen;

/// <summary>The cluster has gone on without this member, so the member ends. That is no failure of its process.</summary>
public sealed class QueenDismissedException(Dismissal dismissal, QueenOptions options)
    : Exception(HistoryText.Dismissed(dismissal, options))
{
    public Dismissal Dismissal => dismissal;
}
