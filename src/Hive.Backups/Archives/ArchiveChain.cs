using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Hive.Configuration;
using Hive.Journal;
using Hive.Platform;

namespace Hive.Backups.Archives;

/// <summary>
/// Describes the base of a chain, so that the right chain can be found without reading the bases.
/// </summary>
/// <param name="Cluster">Identity of the cluster, in hexadecimal.</param>
/// <param name="Revision">The base's revision.</param>
/// <param name="Index">Index of its last log entry. <paramref name="Term"/> is the term of that
/// entry.</param>
/// <param name="Time">When that entry was made.</param>
internal sealed record ChainStart(string Cluster, long Revision, ulong Index, ulong Term, DateTime Time)
{
    [JsonIgnore]
    public LogPosition Position => new(new LogIndex(Index), new Term(Term));
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(ChainStart))]
internal sealed partial class ChainStartJson : JsonSerializerContext;

/// <summary>
/// A snapshot and the log after it, in one folder: <c>chain.json</c>, <c>base.snap</c>, and log
/// files. Each log file is named after the entry before its first one.
/// </summary>
internal sealed class ArchiveChain
{
    public const string StartName = "chain.json";
    public const string BaseName = "base.snap";
    public const string LogEnding = ".log";

    private ArchiveChain(string folder, ChainStart start) => (Folder, Start) = (folder, start);

    public string Folder { get; }

    public ChainStart Start { get; }

    public string Name => Path.GetFileName(Folder);

    public string Base => Path.Combine(Folder, BaseName);

    /// <summary>The log files in order.</summary>
    public IReadOnlyList<string> Logs => [.. Directory.EnumerateFiles(Folder, "*" + LogEnding).Order(StringComparer.Ordinal)];

    /// <summary>
    /// Name of the log file that continues after an entry. The names sort in the order of the
    /// entries.
    /// </summary>
    public static string LogName(LogIndex after) => after.Value.ToString("d20", CultureInfo.InvariantCulture) + LogEnding;

    /// <exception cref="UsageException">The folder is not a chain of an archive.</exception>
    public static ArchiveChain Open(string folder)
    {
        string file = Path.Combine(folder, StartName);
        try
        {
            ChainStart? start = JsonSerializer.Deserialize(SystemFile.ReadBytes(file), ChainStartJson.Default.ChainStart);
            return new ArchiveChain(folder, start ?? throw new UsageException($"{file} is empty"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new UsageException($"{file} cannot be read: {failure.Message}");
        }
    }
}
