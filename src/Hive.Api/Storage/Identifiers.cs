using System.Security.Cryptography;

namespace Hive.Api.Storage;

/// <summary>
/// Creates unique identifiers. A simulation uses a seeded source, so that a run can be repeated.
/// </summary>
public sealed class Identifiers(RandomNumberGenerator source)
{
    /// <summary>Identifiers from a secure random source.</summary>
    public static Identifiers Secure { get; } = new(RandomNumberGenerator.Create());

    /// <summary>A UID for an object: a UUID of version 4.</summary>
    public string Uid()
    {
        Span<byte> bytes = stackalloc byte[16];
        source.GetBytes(bytes);
        bytes[6] = (byte)((bytes[6] & 0x0F) | 0x40);
        bytes[8] = (byte)((bytes[8] & 0x3F) | 0x80);
        return new Guid(bytes, bigEndian: true).ToString();
    }

    /// <summary>A lease id. Never <see cref="LeaseId.None"/>.</summary>
    public LeaseId Lease() => new(Number() & long.MaxValue | 1);

    /// <summary>
    /// An id for a write that may have to be proposed more than once. Never zero, which means
    /// "none".
    /// </summary>
    public UInt128 Request() => new((ulong)Number(), (ulong)Number() | 1);

    /// <summary>An id for a branch of the store's history. Never zero.</summary>
    public ulong Branch() => (ulong)Number() | 1;

    private long Number()
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        source.GetBytes(bytes);
        return BitConverter.ToInt64(bytes);
    }
}
