using System.Buffers;
using System.Text;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Verbs;

/// <summary>
/// Writes a list as JSON by copying the stored objects. They are stored as the JSON that clients see, except that they name their kind and
/// have no resourceVersion. Encoding thousands of objects again took most of the time of a list.
/// </summary>
internal static class StoredList
{
    private const int RoomForVersion = 48;

    /// <param name="pairs">Where each of the items was read from.</param>
    internal static ReadOnlyMemory<byte> Write(
        KindDefinition kind, IReadOnlyList<HiveObject> items, IReadOnlyList<KeyValue> pairs, ListMeta meta)
    {
        Invariant.Check(items.Count == pairs.Count, "each item of a list has a pair");
        byte[] start = Encoding.UTF8.GetBytes($$"""{"kind":"{{kind.Kind}}","apiVersion":"{{kind.ApiVersion}}","metadata":{""");
        ArrayBufferWriter<byte> output = Begin(kind, meta, pairs.Sum(pair => pair.Value.Length + RoomForVersion));
        for (int i = 0; i < items.Count; i++)
        {
            if (i > 0) output.Write(","u8);
            ReadOnlySpan<byte> stored = pairs[i].Value.Span;
            // Encrypted objects, those of another version, and what is no object of Hive's are encoded from their decoded form.
            if (items[i].Metadata.Uid.Length == 0 || !stored.StartsWith(start) || stored[start.Length] != '"')
            {
                HiveJson.Write(output, items[i] with { Kind = "", ApiVersion = "" });
                continue;
            }
            output.Write("""{"metadata":{"resourceVersion":" """u8[..^1]);
            output.Write(Encoding.ASCII.GetBytes(items[i].Metadata.ResourceVersion));
            output.Write("\","u8);
            output.Write(stored[start.Length..]);
        }
        output.Write("]}\n"u8);
        return output.WrittenMemory;
    }

    /// <summary>A list of items that are encoded already.</summary>
    internal static ReadOnlyMemory<byte> Join(KindDefinition kind, byte[][] items, ListMeta meta)
    {
        ArrayBufferWriter<byte> output = Begin(kind, meta, items.Sum(item => item.Length + 1));
        for (int i = 0; i < items.Length; i++)
        {
            if (i > 0) output.Write(","u8);
            output.Write(items[i]);
        }
        output.Write("]}\n"u8);
        return output.WrittenMemory;
    }

    private static ArrayBufferWriter<byte> Begin(KindDefinition kind, ListMeta meta, int itemBytes)
    {
        ReadOnlySpan<byte> frame = HiveJson.Write(kind.ListOf([], meta));
        Invariant.Check(frame.EndsWith("[]}"u8), "the items are the last field of a list");
        var output = new ArrayBufferWriter<byte>(frame.Length + itemBytes + 1);
        output.Write(frame[..^2]);
        return output;
    }
}
