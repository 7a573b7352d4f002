using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Operations;

namespace Hive.Transfer.Volumes;

/// <summary>One line of <c>hive volume list</c>. Texts that do not apply are empty.</summary>
/// <param name="Bytes">Null if the node does not answer.</param>
internal sealed record VolumeRow(string Namespace, string Claim, string Folder, string Node, long? Bytes, string State)
{
    public const string LeftBehind = "LeftBehind";

    public static readonly string[] Header = ["NAMESPACE", "CLAIM", "VOLUME", "NODE", "USED", "STATE", "EXPIRES", "SIZE"];

    public DeletedVolume? Deleted { get; init; }

    public Time? Expires { get; init; }

    /// <summary>NAMESPACE/NAME of a pod that still holds the folder. Only a deleted or left folder has it.</summary>
    public string? Holder { get; init; }

    /// <summary>What its claim has requested.</summary>
    public Quantity? Requested { get; init; }

    /// <summary>What deserves a look. Null if nothing does.</summary>
    public string? Warning { get; init; }

    /// <summary>Null unless the volume has the class <c>standby</c>.</summary>
    public StandbyRecord? Standby { get; init; }

    /// <summary>The standby has all writes that are older than this. Null if it has no copy, or if that is unknown.</summary>
    public long? StandbyAgeSeconds { get; init; }

    /// <summary>The one row that the user means, if no volume needs its folder.</summary>
    /// <exception cref="VolumeFailure">There is no such row, or there are several.</exception>
    public static VolumeRow ToRemove(IEnumerable<VolumeRow> rows, string name, string space, string? node)
    {
        VolumeRow[] named = [.. rows.Where(row => (row.Folder == name || (row.Claim == name && row.Namespace == space))
            && (node ?? row.Node) == row.Node)];
        return named.Where(row => row.Deleted is not null || row.State == LeftBehind).ToArray() switch
        {
            [var only] => only,
            [] when named.Length == 0 => throw new VolumeFailure($"there is no volume {name}; `hive volume list` shows all"),
            [] => throw new VolumeFailure(
                $"{name} is not deleted; delete its {(named[0].State == "Released" ? "PersistentVolume" : "claim")} first"),
            var several => throw new VolumeFailure(
                $"{name} may mean {string.Join(" or ", several.Select(row => ShellCommand.Of($"{row.Folder} --node {row.Node}")))}; "
                + "name one of these"),
        };
    }

    public string[] Cells() =>
        [.. new[] { Namespace, Claim, Folder, Node, ByteSize.Text(Bytes), State, $"{Expires}", $"{Requested}" }
            .Select(cell => cell.Length > 0 ? cell : "-")];

    /// <summary>A table has this column only if a volume has the class <c>standby</c>.</summary>
    public string StandbyCell() => Standby switch
    {
        null => "-",
        { Standby: null } => "none",
        { HasCopy: false } => $"{Standby.Standby} (no copy yet)",
        _ => $"{Standby.Standby} ({(StandbyAgeSeconds is { } age ? $"{age}s old" : "age unknown")})",
    };

    public JsonNode ToJson()
    {
        JsonObject json = CommonJson();
        if (Standby is not null) json["standby"] = new JsonObject { ["node"] = Standby.Standby, ["ageSeconds"] = StandbyAgeSeconds };
        return json;
    }

    private JsonObject CommonJson() => new()
    {
        ["namespace"] = Namespace,
        ["claim"] = Claim,
        ["volume"] = Folder,
        ["node"] = Node,
        ["usedBytes"] = Bytes,
        ["sizeBytes"] = Requested?.Value,
        ["state"] = State,
        ["expires"] = Expires?.ToString(),
    };
}
