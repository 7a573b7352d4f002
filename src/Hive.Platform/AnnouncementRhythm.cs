namespace Hive.Platform;

/// <summary>
/// Decides in which turns the holder of a shared address announces it. A packet can be lost, and the former
/// holder may answer ARP requests for some seconds. So it announces in each of the first turns, and then regularly.
/// </summary>
public sealed class AnnouncementRhythm(int firstTurns, int turnsBetween)
{
    private long _turns;

    /// <summary>Call this when another machine may have held the address.</summary>
    public void Restart() => _turns = 0;

    /// <summary>Counts a turn. Returns true if an announcement is due.</summary>
    public bool NextTurn() => ++_turns <= firstTurns || _turns % turnsBetween == 0;
}
