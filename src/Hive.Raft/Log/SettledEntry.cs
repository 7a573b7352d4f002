namespace Hive.Raft;

/// <summary>The newest entry that a member knows to be committed.</summary>
/// <param name="TermBegan">The time of the first entry of its term. Zero if that is unknown.</param>
public readonly record struct SettledEntry(EntryId Id, WallTime TermBegan);
