using System.Net;
using Hive.Api.Limits;

namespace Hive.Api.Authentication.Oidc;

/// <summary>
/// Bounds the logins that a queen passes on in vain. They carry the client's secret, so the provider
/// would blame the cluster for them. A login counts from its start until it succeeds or the minute ends.
/// </summary>
internal sealed class LoginAttempts(ApiLimits limits, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly List<IPAddress?> _attempts = [];
    private long _minuteBegan = time.GetTimestamp();

    public bool TryBegin(IPAddress? address)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_minuteBegan) >= TimeSpan.FromMinutes(1))
            {
                _attempts.Clear();
                _minuteBegan = time.GetTimestamp();
            }
            int own = _attempts.Count(other => Equals(other, address));
            if (own >= limits.FailedLoginsPerAddress || _attempts.Count >= limits.FailedLogins) return false;
            _attempts.Add(address);
            return true;
        }
    }

    public void Succeeded(IPAddress? address)
    {
        lock (_gate) _attempts.Remove(address);
    }
}
