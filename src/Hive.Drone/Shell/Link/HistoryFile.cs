using Hive.Objects.Contracts;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Shell;

/// <summary>The file <c>history</c> in the drone's folder. It has one line with a <see cref="HistoryMark"/>.</summary>
public sealed class HistoryFile(string dataDirectory, ILogger log)
{
    private readonly string _path = Path.Combine(dataDirectory, "history");
    private bool _hasFailed;

    /// <summary>Without a readable file, the drone has seen nothing, and follows the first queen that answers.</summary>
    public HistoryWitness Open()
    {
        HistoryMark? stored = File.Exists(_path) ? HistoryMark.Parse(SystemFile.ReadText(_path)) : default(HistoryMark);
        if (stored is null) log.HistoryUnreadable(_path);
        return new HistoryWitness(stored ?? default, Write);
    }

    private bool Write(HistoryMark mark)
    {
        try
        {
            PrivateFiles.CreateFolder(dataDirectory);
            WholeFiles.Write(_path, $"{mark}\n");
            _hasFailed = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!_hasFailed) log.HistoryNotStored(failure.Message);
            _hasFailed = true;
        }
        return !_hasFailed;
    }
}
