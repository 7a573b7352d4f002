using System.Runtime.CompilerServices;
using Library = BCrypt.Net.BCrypt;

namespace Hive.Network.Ingresses.Guards;

/// <summary>bcrypt of a password's bytes. The library's public methods take only text, so they cannot hash a password in Latin-1.</summary>
internal static class BcryptHash
{
    private const int SaltStart = 7, SaltEnd = 29, DigestBytes = 23;
    private const string OwnDigits = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    private const string Base64Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    /// <param name="sample">A well-formed hash, whose version and salt are used.</param>
    public static string Of(byte[] password, string sample, int cost)
    {
        // The last digit has four bits more than the salt.
        byte[] salt = Convert.FromBase64String(Translate(sample[SaltStart..SaltEnd], OwnDigits, Base64Digits) + "AA")[..^2];
        byte[] digest = CryptRaw(new Library(), [.. password, 0], salt, cost);
        return sample[..SaltEnd] + Translate(Convert.ToBase64String(digest, 0, DigestBytes).TrimEnd('='), Base64Digits, OwnDigits);
    }

    private static string Translate(string text, string from, string to) => new([.. text.Select(digit => to[from.IndexOf(digit)])]);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern byte[] CryptRaw(Library state, ReadOnlySpan<byte> key, ReadOnlySpan<byte> salt, int cost);
}
