using System.Buffers.Text;
using System.Text.Json;
using Hive.Drone.Contracts;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Drone.Shell;

/// <summary>
/// Service account tokens in the volumes of pods. A token is renewed after four fifths of its
/// lifetime. It is reused until then, so that regular volume updates do not change the files every
/// time.
/// </summary>
internal sealed class TokenKeeper(IQueenLink link, TimeProvider clock)
{
    private const double RenewAfter = 0.8;

    /// <summary>Even a token with a longer lifetime is renewed every day, as in Kubernetes.</summary>
    private static readonly TimeSpan LongestUse = TimeSpan.FromHours(24);

    /// <summary>A token from a clock that differs by more than the first time may be invalid. It is replaced after the second.</summary>
    private static readonly TimeSpan UsualSkew = TimeSpan.FromMinutes(5), DoubtfulUse = TimeSpan.FromSeconds(30);
    private readonly Lock _gate = new();
    private readonly Dictionary<(PodUid Pod, string Audience, long Seconds), (string Token, DateTimeOffset RenewAt, DateTimeOffset Expires)> _tokens = [];

    public async Task<LinkAnswer<string>> GetAsync(Pod pod, string audience, long seconds, CancellationToken cancellation)
    {
        var key = (new PodUid(pod.Metadata.Uid), audience, seconds);
        DateTimeOffset asked = clock.GetUtcNow();
        (string Token, DateTimeOffset RenewAt, DateTimeOffset Expires) known;
        lock (_gate) _tokens.TryGetValue(key, out known);
        if (known.Token is not null && asked < known.RenewAt && asked >= known.Expires.AddSeconds(-seconds))
        {
            return LinkAnswer<string>.Of(known.Token);
        }
        LinkAnswer<string> answer = await link.RequestTokenAsync(pod, audience, seconds, cancellation);
        if (!answer.Ok) return known.Token is not null && asked < known.Expires ? LinkAnswer<string>.Of(known.Token) : answer;
        TimeSpan use = IsFromOtherTime(answer.Value!, asked) ? DoubtfulUse : TimeSpan.FromSeconds(seconds * RenewAfter);
        lock (_gate) _tokens[key] = (answer.Value!, asked + (use < LongestUse ? use : LongestUse), asked + TimeSpan.FromSeconds(seconds));
        return answer;
    }

    /// <summary>When the token ends that <see cref="GetAsync"/> has returned.</summary>
    public DateTimeOffset ExpiryOf(Pod pod, string audience, long seconds)
    {
        lock (_gate) return _tokens.GetValueOrDefault((new PodUid(pod.Metadata.Uid), audience, seconds)).Expires;
    }

    private static bool IsFromOtherTime(string token, DateTimeOffset now)
    {
        if (token.Split('.') is not [_, var claims, _] || !Base64Url.IsValid(claims)) return false;
        using var document = DeepJson.Document(Base64Url.DecodeFromChars(claims));
        return document.RootElement.TryGetProperty("iat", out JsonElement issued)
            && Math.Abs(issued.GetInt64() - now.ToUnixTimeSeconds()) > UsualSkew.TotalSeconds;
    }

    /// <summary>Forgets a pod that is no longer on this node.</summary>
    public void Forget(PodUid pod)
    {
        lock (_gate)
        {
            foreach ((PodUid Pod, string Audience, long Seconds) key in _tokens.Keys.Where(k => k.Pod == pod).ToArray())
            {
                _tokens.Remove(key);
            }
        }
    }
}
