using System.Globalization;

namespace Hive.Objects.Contracts;

/// <summary>A line of a container's log with its origin. Drones store and send it as one line of text.</summary>
public sealed record PodLogLine(DateTimeOffset Time, string Pod, string Container, string Text)
{
    /// <summary>Returns null for a line that is damaged.</summary>
    public static PodLogLine? Parse(string line)
    {
        if (line.Split(' ', 4) is not [var written, var pod, var container, var text]) return null;
        bool isTime = DateTimeOffset.TryParseExact(written, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time);
        return isTime ? new(time, pod, container, text) : null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Time:O} {Pod} {Container} {Text}");
}

/// <summary>Merges logs by time, and keeps the newest lines within a bound. Not thread-safe.</summary>
/// <param name="mostLines">Null: as many as fit.</param>
public sealed class LogWindow(long? mostLines = null)
{
    public const int MostCharacters = 2 << 20;

    /// <summary>A drone sets this header if its answer lacks older lines.</summary>
    public const string CutHeader = "Hive-Log-Cut";

    /// <summary>In place of a pod's name, this asks for all pods. No pod can have it.</summary>
    public const string AllPods = "-";

    private const int CharactersOfTime = 36;

    private readonly PriorityQueue<PodLogLine, (DateTimeOffset Time, long Arrival)> _lines = new();
    private DateTimeOffset _droppedUntil = DateTimeOffset.MinValue;
    private long _arrivals, _characters;

    /// <summary>True if older lines were dropped for lack of room.</summary>
    public bool IsCut { get; private set; }

    /// <summary>Oldest first. Lines of one time keep their order.</summary>
    public IEnumerable<PodLogLine> Lines => _lines.UnorderedItems.OrderBy(item => item.Priority).Select(item => item.Element);

    public void Add(PodLogLine line)
    {
        // A short line from before the cut would hide the gap after it.
        if (line.Time < _droppedUntil) return;
        _lines.Enqueue(line, (line.Time, _arrivals++));
        _characters += SizeOf(line);
        if (_lines.Count > mostLines) DropOldest();
        while (_characters > MostCharacters)
        {
            DropOldest();
            IsCut = true;
        }
    }

    private void DropOldest()
    {
        PodLogLine oldest = _lines.Dequeue();
        _characters -= SizeOf(oldest);
        _droppedUntil = oldest.Time;
        Invariant.Check(_characters >= 0);
    }

    private static int SizeOf(PodLogLine line) => CharactersOfTime + line.Pod.Length + line.Container.Length + line.Text.Length;
}
