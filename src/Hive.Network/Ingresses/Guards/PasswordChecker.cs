using System.Security.Cryptography;
using System.Text;
using System.Threading.RateLimiting;

namespace Hive.Network.Ingresses.Guards;

/// <summary>
/// Checks the header of basic authentication. Any caller can cause a slow hash, so these get at
/// most a quarter of the processors, or one.
/// </summary>
internal sealed class PasswordChecker : IDisposable
{
    private const string Scheme = "Basic ";
    private const int MostWaiting = 256, LongestLogin = 512;
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly ConcurrencyLimiter _hashing = new(new ConcurrencyLimiterOptions
    {
        PermitLimit = Math.Max(1, Environment.ProcessorCount / 4),
        QueueLimit = MostWaiting,
    });

    /// <summary>Null if too many checks wait.</summary>
    public async ValueTask<bool?> CheckAsync(PasswordFile file, string authorization, CancellationToken cancellation)
    {
        byte[] login = new byte[LongestLogin];
        if (!authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            || !Convert.TryFromBase64String(authorization[Scheme.Length..], login, out int length)
            || Array.IndexOf(login, (byte)':', 0, length) is not (> 0 and var colon))
        {
            return false;
        }
        string user = Encoding.Latin1.GetString(login, 0, colon);
        if (file.HashOf(user) is not { } hash) return false;
        byte[] password = login[(colon + 1)..length], digest = HMACSHA256.HashData(_key, password);
        bool IsKnown() => file.Verified.TryGetValue(user, out byte[]? known) && CryptographicOperations.FixedTimeEquals(known, digest);

        if (IsKnown()) return true;
        using RateLimitLease turn = await _hashing.AcquireAsync(1, cancellation);
        if (!turn.IsAcquired) return null;
        // A browser sends several requests at once.
        if (IsKnown()) return true;
        // The caller's thread serves all connections.
        bool matches = await Task.Run(() => PasswordHashes.Matches(password, hash), CancellationToken.None);
        if (!matches) return false;
        file.Verified[user] = digest;
        return true;
    }

    public void Dispose() => _hashing.Dispose();
}
