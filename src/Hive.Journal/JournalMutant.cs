namespace Hive.Journal;

/// <summary>
/// Known bugs of recovery, for tests only. The simulation must detect each of them when it is
/// switched on. <see cref="JournalLimits.Mutant"/> cannot be set outside the tests.
/// </summary>
internal enum JournalMutant : byte
{
    None = 0,

    /// <summary>Accepts records with a wrong checksum, so an unfinished write is read as an entry.</summary>
    TornTailAccepted,

    /// <summary>Removes every unreadable record as if it were an unfinished write.</summary>
    CorruptRecordCut,

    /// <summary>Accepts a journal that ends before its mark.</summary>
    EndMarkIgnored,

    /// <summary>Accepts a copy of the journal from before the member lost its data, if it has enough batches.</summary>
    GenerationIgnored,
}
