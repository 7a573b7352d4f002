using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// The queens that a drone has seen alive. The cluster file of its machine names those of the day on which it joined: without this, the drone would be lost once they are gone.
/// </summary>
internal sealed class KnownQueens
{
    private readonly string _file;
    private readonly ILogger _log;

    /// <param name="dataFolder">The drone's own: the addresses are kept there for its next start.</param>
    public KnownQueens(ClusterFile cluster, string dataFolder, ILogger log)
    {
        (_file, _log) = (Path.Combine(dataFolder, "queens"), log);
        string[] seen = File.Exists(_file) ? SystemFile.ReadLines(_file) : [];
        IEnumerable<Uri> learned = seen.Select(line => Uri.TryCreate(line, UriKind.Absolute, out Uri? read) ? read : null).OfType<Uri>();
        Addresses = new QueenAddresses(learned.Concat(cluster.Queens.Select(queen => new Uri("https://" + queen.Api))));
    }

    public QueenAddresses Addresses { get; }

    public void Learn(IReadOnlyList<Uri> alive)
    {
        if (!Addresses.Learn(alive)) return;
        try
        {
            PrivateFiles.CreateFolder(Path.GetDirectoryName(_file)!);
            WholeFiles.Write(_file, string.Concat(Addresses.Known.Select(queen => $"{queen}\n")), WholeFiles.Public);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.QueensNotKept(failure.Message);
        }
    }
}
