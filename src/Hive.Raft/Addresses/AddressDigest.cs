using System.Numerics;

namespace Hive.Raft;

/// <summary>A CRC-32C of addresses that is the same in every process.</summary>
public static class AddressDigest
{
    /// <summary>Returns zero for null.</summary>
    public static uint Of(string? text)
    {
        uint digest = 0;
        foreach (char letter in text.AsSpan()) digest = BitOperations.Crc32C(digest, letter);
        return digest;
    }
}
