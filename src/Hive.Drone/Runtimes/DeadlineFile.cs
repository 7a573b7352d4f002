using System.Globalization;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Stores the session's deadline in a file. The shims of unique pods read it and kill their pods
/// after the deadline, even if this process is frozen. The next process of this drone reads it,
/// too. Content: the time of the kill in nanoseconds since boot, the deadline in units of 100 ns
/// since boot, and the boot's id.
/// </summary>
internal sealed class DeadlineFile(string path, string bootId, ILogger log) : IDeadlineFile
{
    /// <summary>
    /// The shim checks the file four times a second, and must finish within the kill budget.
    /// </summary>
    public static readonly TimeSpan KillAfter = DroneLimits.KillBudget - TimeSpan.FromMilliseconds(500);
    private HostTime _written;
    private bool _hasTold;

    public string Path => path;

    /// <summary>
    /// The deadline that an earlier process stored since the last boot. Null if there is none.
    /// </summary>
    public HostTime? Read()
    {
        if (!File.Exists(path)) return null;
        string[] words = SystemFile.ReadText(path).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        return words.Length == 3 && words[2] == bootId
            && long.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out long ticks) ? new HostTime(ticks) : null;
    }

    /// <summary>
    /// For a node without unique pods, which should not wear out its disk. An outdated deadline is
    /// safe if it is too early, so only the first one and an earlier one are written.
    /// </summary>
    public void Shorten(HostTime deadline)
    {
        if (_written == default || deadline < _written) Write(deadline);
    }

    /// <summary>
    /// Writes a changed deadline. Does not sync, because no pod runs after a power failure.
    /// </summary>
    public void Write(HostTime deadline)
    {
        if (deadline == _written) return;
        long kill = (deadline + KillAfter).Ticks * 100;
        byte[] line = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{kill} {deadline.Ticks} {bootId}\n"));
        try
        {
            Store(line);
            (_written, _hasTold) = (deadline, false);
        }
        catch (IOException failure)
        {
            if (!_hasTold) log.Notice($"the deadline of the session cannot be stored, so unique pods may be stopped: {failure.Message}");
            _hasTold = true;
        }
    }

    private void Store(byte[] line)
    {
        try
        {
            WholeFiles.Write(path, line, durability: Durability.Cache("the deadline holds only for this boot"));
        }
        catch (IOException) when (File.Exists(path))
        {
            // The disk is full. A write into the existing file needs no room, but is not atomic.
            using var file = new FileStream(path, FileMode.Open, FileAccess.Write);
            file.Write(line);
            file.SetLength(line.Length);
        }
    }
}
