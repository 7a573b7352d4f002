using System.Text;

namespace Hive.Objects;

/// <summary>Estimates the memory of a decoded object from its stored JSON, without parsing it.</summary>
public static class DecodedWeight
{
    /// <summary>The object's records, and its entries in the indexes of the control plane.</summary>
    private const int ObjectBytes = 1024;

    /// <summary>The header of a string, and its share of the record or map that refers to it.</summary>
    private const int StringBytes = 32;

    /// <summary>The prefix of all keys whose values are decoded.</summary>
    public static ReadOnlyMemory<byte> Prefix { get; } = Encoding.UTF8.GetBytes(RegistryKeys.Root);

    /// <summary>Text doubles in size, because strings are UTF-16.</summary>
    public static long Of(ReadOnlySpan<byte> stored) =>
        ObjectBytes + 2L * stored.Length + (long)(stored.Count((byte)'"') - stored.Count("\\\""u8)) / 2 * StringBytes;
}
