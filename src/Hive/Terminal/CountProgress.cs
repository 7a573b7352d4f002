namespace Hive.Terminal;

/// <summary>Shows a count on standard error: on one line of a terminal, and otherwise as a line every few seconds.</summary>
internal sealed class CountProgress(string done, string unit) : IDisposable
{
    private readonly TimeSpan _pace = TimeSpan.FromSeconds(Console.IsErrorRedirected ? 5 : 0.2);
    private readonly Lock _gate = new();
    private long _told = TimeProvider.System.GetTimestamp();
    private bool _hasLine;

    public void Tell(int count, int all)
    {
        lock (_gate)
        {
            if (TimeProvider.System.GetElapsedTime(_told) < _pace) return;
            _told = TimeProvider.System.GetTimestamp();
            _hasLine = !Console.IsErrorRedirected;
            string text = $"{done} {count} of {all} {unit}";
            PrintableWriter.RawError.Write(_hasLine ? "\r" + text : text + "\n");
        }
    }

    public void Say(string sentence)
    {
        Dispose();
        Console.Error.WriteLine(sentence);
    }

    /// <summary>Clears the line.</summary>
    public void Dispose()
    {
        if (_hasLine) PrintableWriter.RawError.Write("\r\e[K");
        _hasLine = false;
    }
}
