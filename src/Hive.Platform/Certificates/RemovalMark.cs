using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// The part of a node certificate's serial number that tells after which removal of the node it was issued: the
/// store's revision of that removal, or zero. So no clock decides whether a removal has voided the certificate.
/// </summary>
public static class RemovalMark
{
    /// <summary>The limit of RFC 5280, 4.1.2.2.</summary>
    private const int SerialBytes = 20;

    private static ReadOnlySpan<byte> Prefix => "hiv"u8;

    /// <summary>A new serial number with the mark and 72 random bits.</summary>
    public static byte[] Serial(long removal)
    {
        byte[] serial = RandomNumberGenerator.GetBytes(SerialBytes);
        Prefix.CopyTo(serial);
        BinaryPrimitives.WriteInt64BigEndian(serial.AsSpan(Prefix.Length), removal);
        return serial;
    }

    /// <summary>Null for a certificate that was issued without the store, or by an earlier release.</summary>
    public static long? Of(X509Certificate2 certificate) =>
        certificate.SerialNumberBytes.Span is { Length: SerialBytes } serial && serial.StartsWith(Prefix)
            ? BinaryPrimitives.ReadInt64BigEndian(serial[Prefix.Length..])
            : null;
}
