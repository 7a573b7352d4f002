using System.Text.Json.Serialization;

namespace Hive.Objects.Contracts;

/// <summary>Asks a drone to hold the state of some volumes at one moment.</summary>
/// <param name="Folders">The names of their folders.</param>
/// <param name="StagesEverything">True for a second try, which also sets quiet files aside.</param>
public sealed record SnapshotRequest(string[] Folders, TimeSpan PauseLimit, bool StagesEverything);

/// <summary>The one line that is not empty in the answer to a <see cref="SnapshotRequest"/>.</summary>
/// <param name="Failure">Null if the snapshot can be read.</param>
public sealed record SnapshotAnswer(string? Failure);

/// <summary>Says whether the copy of a volume is that of one moment. Backups store it.</summary>
/// <param name="Pause">How long the pods have waited.</param>
/// <param name="Change">Why it is not, with the remedy. Null if it is.</param>
public sealed record CopyVerdict(TimeSpan Pause, string? Change)
{
    /// <summary>The remark for an account. Empty for a copy of one moment that needed no pause.</summary>
    public override string ToString()
    {
        double seconds = Math.Ceiling(Pause.TotalSeconds * 100) / 100;
        string?[] parts =
        [
            Pause > TimeSpan.Zero ? FormattableString.Invariant($"its pods paused for {seconds:0.00} s") : null,
            Change is null ? null : $"{CopyPause.Changed}: {Change}",
        ];
        return string.Join("; ", parts.OfType<string>());
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SnapshotRequest))]
[JsonSerializable(typeof(SnapshotAnswer))]
[JsonSerializable(typeof(CopyVerdict))]
public sealed partial class SnapshotJson : JsonSerializerContext;
