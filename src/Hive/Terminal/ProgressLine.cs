using System.Globalization;
using Hive.Transfer;

namespace Hive.Terminal;

/// <summary>
/// Shows the progress of long work on one line of the terminal. Prints nothing if the output is not
/// a terminal.
/// </summary>
internal sealed class ProgressLine(string done) : IProgressLine
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(200);
    private const double Mebibyte = 1 << 20;

    private long _told;
    private bool _any;

    /// <param name="bytes">Bytes done.</param>
    /// <param name="remaining">Bytes left.</param>
    public void Tell(long bytes, long remaining)
    {
        if (Console.IsErrorRedirected || TimeProvider.System.GetElapsedTime(_told) < Pace) return;
        _told = TimeProvider.System.GetTimestamp();
        _any = true;
        PrintableWriter.RawError.Write(string.Create(CultureInfo.InvariantCulture,
            $"\r{done} {bytes / Mebibyte:0.0} of {(bytes + remaining) / Mebibyte:0.0} MiB"));
    }

    public void Dispose()
    {
        if (_any) Console.Error.WriteLine();
    }
}
