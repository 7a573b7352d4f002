using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Hive.Network.Ingresses.Guards;

/// <summary>The forms of password hashes that nginx reads, except DES and yescrypt. Pure.</summary>
internal static class PasswordHashes
{
    /// <summary>At these bounds, a check takes about a second.</summary>
    private const int HighestCost = 14, MostRounds = 1_000_000;
    private const int Sha1Bytes = 20, BcryptLength = 60;

    public static bool IsUsable(string hash) => ComputationOf(hash) is not null;

    public static bool Matches(byte[] password, string hash) => ComputationOf(hash) is { } compute
        && CryptographicOperations.FixedTimeEquals(Encoding.Latin1.GetBytes(compute(password)), Encoding.Latin1.GetBytes(hash));

    /// <summary>A function that hashes a password with the method and salt of this hash. Null if the form is unknown.</summary>
    private static Func<byte[], string>? ComputationOf(string hash) => hash.Split('$') switch
    {
        _ when hash.StartsWith("{PLAIN}", StringComparison.Ordinal) => password => "{PLAIN}" + Encoding.Latin1.GetString(password),
        [_] when hash.Split('}') is [("{SHA" or "{SSHA") and var form, var text] && Base64.IsValid(text, out int bytes)
            && bytes >= Sha1Bytes =>
            password => $"{form}}}{SaltedSha1(password, Convert.FromBase64String(text)[Sha1Bytes..])}",
        ["", ("1" or "apr1") and var form, { Length: <= 8 } salt, { Length: 22 }] =>
            password => $"${form}${salt}${UnixCrypt.Md5(password, $"${form}$", salt)}",
        ["", ("5" or "6") and var form, { Length: <= 16 } salt, { Length: 43 or 86 }] =>
            password => $"${form}${salt}${UnixCrypt.Sha(password, salt, UnixCrypt.UsualRounds, isLong: form == "6")}",
        ["", ("5" or "6") and var form, var option, { Length: <= 16 } salt, { Length: 43 or 86 }]
            when option.Split('=') is ["rounds", var digits] && Number(digits) is >= 1000 and <= MostRounds and var rounds =>
            password => $"${form}${option}${salt}${UnixCrypt.Sha(password, salt, rounds, isLong: form == "6")}",
        ["", "2a" or "2b" or "2y", { Length: 2 } cost, var rest] when hash.Length == BcryptLength && Number(cost) is >= 4 and <= HighestCost
            && rest.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '/') =>
            password => BcryptHash.Of(password, hash, Number(cost)),
        _ => null,
    };

    private static int Number(string digits) => int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int n) ? n : 0;

    private static string SaltedSha1(byte[] password, byte[] salt) =>
        Convert.ToBase64String([.. CryptographicOperations.HashData(HashAlgorithmName.SHA1, [.. password, .. salt]), .. salt]);
}
