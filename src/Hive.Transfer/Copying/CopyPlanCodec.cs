using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Hive.Primitives;

namespace Hive.Transfer.Copying;

/// <summary>The form in which a command hands a plan to the leader. It has all that <see cref="ObjectCopier"/> reads.</summary>
internal static partial class CopyPlanCodec
{
    /// <summary>The leader unpacks no more than this, whatever a caller has sent.</summary>
    private const int LargestPlan = 32 << 20;

    public static byte[] Write(CopyPlan plan)
    {
        var stored = new StoredPlan(
            [.. plan.Steps.Select(StoredStep.Of)],
            [.. plan.Cluster.Objects.Where(item => item.IsClaim).Select(claim => claim.Json)],
            plan.Cluster.KnowsClaims,
            plan.Choices.Overwrites,
            plan.Choices.IsUndo,
            [.. plan.Choices.Named.Select(key => new StoredKey(key.Type, key.Namespace, key.Name))]);
        using var bytes = new MemoryStream();
        using (var packed = new BrotliStream(bytes, CompressionLevel.Optimal, leaveOpen: true))
        {
            JsonSerializer.Serialize(packed, stored, PlanJson.Default.StoredPlan);
        }
        return bytes.ToArray();
    }

    /// <summary>True if <see cref="Read"/> accepts the size of this plan.</summary>
    public static bool IsSmall(byte[] packed) => Unpack(packed) is not null;

    /// <summary>Returns null if the bytes are no plan.</summary>
    public static CopyPlan? Read(byte[]? packed)
    {
        try
        {
            byte[]? json = packed is null ? null : Unpack(packed);
            return json is null ? null : JsonSerializer.Deserialize(json, PlanJson.Default.StoredPlan)?.ToPlan();
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static byte[]? Unpack(byte[] packed)
    {
        using var source = new BrotliStream(new MemoryStream(packed), CompressionMode.Decompress);
        using var json = new MemoryStream();
        byte[] buffer = new byte[64 << 10];
        while (source.Read(buffer) is > 0 and int count)
        {
            if (json.Length + count > LargestPlan) return null;
            json.Write(buffer, 0, count);
        }
        return json.ToArray();
    }

    private static SavedObject? ObjectOf(JsonObject? json) => json is null ? null : new SavedObject(json);

    private sealed record StoredKey(string Type, string Namespace, string Name);

    private sealed record StoredFreeing(JsonObject Dependent, JsonObject Owner);

    private sealed record StoredPlan(
        StoredStep[] Steps, JsonObject[] Claims, bool KnowsClaims, bool Overwrites, bool IsUndo, StoredKey[] Named)
    {
        public CopyPlan ToPlan()
        {
            var cluster = new PresentCluster([.. Claims.Select(claim => new SavedObject(claim))]) { KnowsClaims = KnowsClaims };
            var choices = new CopyChoices
            {
                Overwrites = Overwrites,
                IsUndo = IsUndo,
                Named = [.. Named.Select(key => (key.Type, key.Namespace, key.Name))],
            };
            return new CopyPlan([.. Steps.Select(step => step.ToStep())], cluster, choices);
        }
    }

    private sealed record StoredStep(
        CopyAction Action, JsonObject? Saved, JsonObject? Present, string Note, JsonObject? Next, bool TakesFormerVolume, bool IsGuarded,
        StoredFreeing[] Frees, JsonObject[] Ends)
    {
        public static StoredStep Of(CopyStep step)
        {
            StoredFreeing[] frees = [.. step.Frees.Select(freed => new StoredFreeing(freed.Dependent.Json, freed.Owner.Json))];
            JsonObject[] ends = [.. step.Ends.Select(ended => ended.Json)];
            return new StoredStep(
                step.Action, step.Saved?.Json, step.Present?.Json, step.Note, step.Next, step.TakesFormerVolume, step.IsGuarded,
                frees, ends);
        }

        public CopyStep ToStep() => new(Action, ObjectOf(Saved), ObjectOf(Present), Note)
        {
            Next = Next,
            TakesFormerVolume = TakesFormerVolume,
            IsGuarded = IsGuarded,
            Frees = [.. Frees.Select(freed => new FreedObject(new SavedObject(freed.Dependent), new SavedObject(freed.Owner)))],
            Ends = [.. Ends.Select(ended => new SavedObject(ended))],
        };
    }

    [JsonSourceGenerationOptions(MaxDepth = DeepJson.Depth, UseStringEnumConverter = true, RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true, GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(StoredPlan))]
    private sealed partial class PlanJson : JsonSerializerContext;
}
