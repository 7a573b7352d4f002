using System.Text.Json;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Primitives;

namespace Hive.Control;

/// <summary>Reads the sessions that queens write under <see cref="HiveKeys.Sessions"/>.</summary>
internal static class SessionRecords
{
    internal static SessionRecord? Read(ReadOnlyMemory<byte> json)
    {
        using var document = DeepJson.Document(json);
        var root = document.RootElement;
        return root.ValueKind == JsonValueKind.Object
            ? new SessionRecord(root.Text("nodeUid"), root.Text("bootId"), root.Text("lease"))
            : null;
    }
}

/// <summary>
/// The Kubernetes API address of a queen, which the queen writes under
/// <see cref="HiveKeys.Queens"/>.
/// </summary>
/// <param name="Address">An IP address that pods and nodes can reach.</param>
public sealed record QueenRecord(string Address, int Port)
{
    internal static QueenRecord? Read(ReadOnlyMemory<byte> json)
    {
        using var document = DeepJson.Document(json);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Object || !root.TryGetProperty("port", out var port) || !port.TryGetInt32(out int number))
        {
            return null;
        }
        return root.Text("address") is { Length: > 0 } address ? new QueenRecord(address, number) : null;
    }
}

/// <summary>A text record (the cluster's CA certificate, or the time at which a node was removed).</summary>
public sealed record TextRecord(string Text);

internal static class JsonElementText
{
    /// <summary>The text of a property. Empty if it is absent or not a text.</summary>
    public static string Text(this JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
}
