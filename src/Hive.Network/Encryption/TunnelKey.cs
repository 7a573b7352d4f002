using System.Numerics;
using System.Security.Cryptography;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Network.Encryption;

/// <summary>This node's key pair. The private key goes only into its file and into the device.</summary>
internal sealed record TunnelKey(byte[] Secret, string Public)
{
    private const int Bytes = 32;

    /// <summary>Reads the key, or makes one if the file is missing, damaged, or of another owner.</summary>
    /// <param name="owner">A copy of the machine has another one. With the same key, it would attract this node's packets.</param>
    public static TunnelKey Load(string file, string owner)
    {
        byte[] secret = new byte[Bytes];
        if (File.Exists(file) && SystemFile.ReadLines(file) is [var text, var known, var of] && of == owner
            && Convert.TryFromBase64String(text, secret, out int length) && length == Bytes && TunnelIdentity.IsKey(known))
        {
            return new TunnelKey(secret, known);
        }
        RandomNumberGenerator.Fill(secret);
        (secret[0], secret[^1]) = ((byte)(secret[0] & 248), (byte)((secret[^1] & 127) | 64));
        var key = new TunnelKey(secret, Convert.ToBase64String(PublicOf(secret)));
        WholeFiles.Write(file, $"{Convert.ToBase64String(secret)}\n{key.Public}\n{owner}\n");
        return key;
    }

    /// <summary>
    /// X25519 of the base point (RFC 7748), which neither .NET nor wireguard-go offers. Its time depends
    /// on the key, so it runs only once for each key.
    /// </summary>
    private static byte[] PublicOf(byte[] secret)
    {
        BigInteger prime = BigInteger.Pow(2, 255) - 19;
        (BigInteger X, BigInteger Z) low = (1, 0), high = (9, 1);
        for (int bit = 254; bit >= 0; bit--)
        {
            bool isSet = ((secret[bit / 8] >> (bit % 8)) & 1) == 1;
            if (isSet) (low, high) = (high, low);
            BigInteger sum = low.X + low.Z, difference = low.X - low.Z, gap = 4 * low.X * low.Z;
            BigInteger left = (high.X - high.Z) * sum, right = (high.X + high.Z) * difference;
            high = (BigInteger.Pow(left + right, 2) % prime, 9 * BigInteger.Pow(left - right, 2) % prime);
            low = (BigInteger.Pow(sum * difference, 2) % prime, gap * ((sum * sum) + (121_665 * gap)) % prime);
            if (isSet) (low, high) = (high, low);
        }
        byte[] result = (low.X * BigInteger.ModPow(low.Z, prime - 2, prime) % prime).ToByteArray(isUnsigned: true);
        Array.Resize(ref result, Bytes);
        return result;
    }
}
