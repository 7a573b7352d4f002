using System.Security.Cryptography;
using System.Text;
using Hive.Store;
using Hive.Upgrades;

namespace Hive.Features.Upgrades;

/// <summary>
/// Proves that a queen has written the record of an upgrade, in this cluster and as this version of its key. The record
/// makes root run a program, so a value that was written through the etcd port, or restored, counts as missing.
/// </summary>
/// <param name="secret">A key that all queens have and the store has not.</param>
public sealed class UpgradeSeal(ECDsa secret, ClusterId cluster)
{
    public const string Key = "/hive/upgrade";
    private const int Bytes = HMACSHA256.HashSizeInBytes;

    private readonly byte[] _secret = secret.ExportParameters(includePrivateParameters: true).D!;

    public UpgradeRecord? Read(StoreSnapshot at)
    {
        if (at.Get(Encoding.UTF8.GetBytes(Key)) is not { Value.Length: > Bytes } pair) return null;
        ReadOnlySpan<byte> seal = pair.Value.Span[..Bytes], json = pair.Value.Span[Bytes..];
        bool isSealed = CryptographicOperations.FixedTimeEquals(seal, Compute(json, pair.CreateRevision, pair.Version));
        return isSealed ? UpgradeJson.Read<UpgradeRecord>(json) : null;
    }

    internal byte[] Write(UpgradeRecord record, Revision created, long version)
    {
        byte[] json = UpgradeJson.Write(record);
        return [.. Compute(json, created, version), .. json];
    }

    private byte[] Compute(ReadOnlySpan<byte> json, Revision created, long version)
    {
        byte[] place = Encoding.UTF8.GetBytes($"{Key} {cluster.Value} {created.Value} {version}");
        return HMACSHA256.HashData(HKDF.DeriveKey(HashAlgorithmName.SHA256, _secret, Bytes, info: place), json);
    }
}
