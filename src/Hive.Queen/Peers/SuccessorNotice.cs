using System.Buffers.Binary;
using Hive.Histories;

namespace Hive.Queen.Peers;

/// <summary>
/// The answer of a restored member to a caller with another cluster id. If the caller is of the cluster
/// that was restored, it learns that the owner has given its history up.
/// </summary>
/// <param name="Family"><see cref="QueenOptions.Family"/>.</param>
internal readonly record struct SuccessorNotice(ClusterId Family, ClusterEpoch Epoch)
{
    public const int Bytes = 16;

    public static SuccessorNotice? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != Bytes) return null;
        long epoch = BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(ulong)..]);
        if (epoch <= 0 || epoch > DateTime.MaxValue.Ticks) return null;
        return new SuccessorNotice(new ClusterId(BinaryPrimitives.ReadUInt64LittleEndian(bytes)), new ClusterEpoch(epoch));
    }

    public byte[] Encode()
    {
        byte[] bytes = new byte[Bytes];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, Family.Value);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(sizeof(ulong)), Epoch.Value);
        return bytes;
    }
}
