namespace Hive.Control;

/// <summary>What a leader knows about its own leadership.</summary>
/// <param name="FirstOfTerm">Records up to this revision were written under earlier leaders.</param>
/// <param name="Since">When the leader began to decide.</param>
/// <param name="SteadySince">When its wall clock last jumped, or else when it began to decide.</param>
public readonly record struct Tenure(Revision FirstOfTerm, LogTime Since, LogTime SteadySince);
