using System.Security.Cryptography;

namespace Hive.Api.Tests.Hosting;

/// <summary>Generating an RSA key takes longer than most tests.</summary>
internal static class TestKeys
{
    private static readonly RSAParameters Shared = Generate();

    /// <summary>A new object with the same key for every caller.</summary>
    public static RSA CopyRsa() => RSA.Create(Shared);

    private static RSAParameters Generate()
    {
        using var key = RSA.Create(2048);
        return key.ExportParameters(includePrivateParameters: true);
    }
}
