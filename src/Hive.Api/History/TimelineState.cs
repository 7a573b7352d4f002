using System.Text.Json;
using System.Text.Json.Serialization;
using Hive.Platform;
using Hive.Primitives;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>A file of records.</summary>
/// <param name="Length">The bytes that are durable. A file with fewer valid ones is damaged.</param>
/// <param name="Holds">The revisions of which it may have records.</param>
internal sealed record SegmentState(int Number, int Length, RevisionSpan Holds);

/// <summary>The file <c>state.json</c>: what the files of records were known to hold when they were last synced.</summary>
/// <param name="EncryptedWith">The key of all Secrets in the files. Empty if they are not encrypted.</param>
internal sealed record TimelineState(
    int Format, string Cluster, string EncryptedWith, Position Horizon, RevisionSpan[] Coverage, SegmentState[] Segments)
{
    public const string FileName = "state.json";

    /// <summary>Null if the file is missing or damaged.</summary>
    /// <exception cref="UnknownFormatException">A later version wrote it.</exception>
    public static TimelineState? Load(string folder)
    {
        string path = Path.Combine(folder, FileName);
        if (!File.Exists(path)) return null;
        try
        {
            using var document = DeepJson.Document(SystemFile.ReadBytes(path));
            if (document.RootElement.GetProperty("format").GetInt32() > RecordCodec.Version) throw new UnknownFormatException(path);
            return document.Deserialize(TimelineJson.Default.TimelineState);
        }
        catch (Exception damaged) when (damaged is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    public void Save(string folder) =>
        WholeFiles.Write(Path.Combine(folder, FileName), JsonSerializer.SerializeToUtf8Bytes(this, TimelineJson.Default.TimelineState));
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(TimelineState))]
[JsonSerializable(typeof(RevisionSpan))]
internal sealed partial class TimelineJson : JsonSerializerContext;
