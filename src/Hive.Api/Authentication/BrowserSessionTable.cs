using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Api.Callers;
using Hive.Api.Limits;

namespace Hive.Api.Authentication;

/// <summary>The credential with which a user has asked for a link: a token, or else a certificate.</summary>
public sealed record LentCredential(string User, string? Token, X509Certificate2? Certificate)
{
    /// <summary>Completes when the session is ended. Its mere expiry does not count.</summary>
    internal TaskCompletionSource LoggedOut { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>
/// The links of <c>hive ui</c>, and the sessions that browsers get for them. Each stands for the
/// credential that asked for the link. That credential is checked anew at each request, so a session
/// gains no rights and ends with it. They are kept in this queen's memory, because the dashboard
/// must open without a majority.
/// </summary>
public sealed class BrowserSessionTable(ApiLimits limits, TimeProvider time)
{
    public const string LinkPrefix = "hive-link-", SessionPrefix = "hive-session-";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (LentCredential Credential, DateTimeOffset Ends)> _byHash = new(StringComparer.Ordinal);

    public static bool IsLink(string token) => token.StartsWith(LinkPrefix, StringComparison.Ordinal);

    public static bool IsSession(string token) => token.StartsWith(SessionPrefix, StringComparison.Ordinal);

    /// <summary>Null if this queen has too many. A user who has too many loses the one that ends first.</summary>
    /// <param name="isSuperuser">Other users cannot lock an administrator out.</param>
    public string? CreateLink(LentCredential credential, bool isSuperuser)
    {
        string tenant = Caller.TenantOf(credential.User);
        DateTimeOffset now = time.GetUtcNow();
        lock (_gate)
        {
            foreach ((string hash, (_, DateTimeOffset ends)) in _byHash)
            {
                if (ends <= now) _byHash.Remove(hash);
            }
            var own = _byHash.Where(entry => Caller.TenantOf(entry.Value.Credential.User) == tenant).ToList();
            if (own.Count >= limits.BrowserSessionsPerUser) Revoke(own.MinBy(entry => entry.Value.Ends).Key);
            return _byHash.Count >= limits.BrowserSessions && !isSuperuser ? null : Add(LinkPrefix, credential, limits.BrowserLinkLife);
        }
    }

    /// <summary>Uses a link up, and returns the token of a session. Null if the link is used or too old.</summary>
    public string? Redeem(string link)
    {
        lock (_gate)
        {
            if (!IsLink(link) || Find(link) is not { } credential) return null;
            _byHash.Remove(Hash(link));
            return Add(SessionPrefix, credential, limits.BrowserSessionLife);
        }
    }

    /// <summary>Null if the link or session is unknown or has ended.</summary>
    public LentCredential? Find(string token)
    {
        lock (_gate) return _byHash.TryGetValue(Hash(token), out var found) && found.Ends > time.GetUtcNow() ? found.Credential : null;
    }

    public void End(string token)
    {
        lock (_gate) Revoke(Hash(token));
    }

    private void Revoke(string hash)
    {
        if (_byHash.Remove(hash, out var ended)) ended.Credential.LoggedOut.TrySetResult();
    }

    private string Add(string prefix, LentCredential credential, TimeSpan life)
    {
        string token = prefix + Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));
        _byHash[Hash(token)] = (credential, time.GetUtcNow() + life);
        return token;
    }

    /// <summary>The time of a look-up then says nothing about the tokens.</summary>
    private static string Hash(string token) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
}
