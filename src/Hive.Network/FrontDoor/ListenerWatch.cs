using System.Net;
using System.Security.Cryptography;
using Hive.Objects;

namespace Hive.Network.FrontDoor;

/// <summary>Finds out whether an open port of the Ingress answers. One loop calls it.</summary>
internal sealed class ListenerWatch(IPEndPoint listener, bool isTls, TimeProvider clock)
{
    /// <summary>Failed calls in a row that make a fault. A pause of the whole machine costs one.</summary>
    public const int MostFailures = 3;

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan CallEvery = TimeSpan.FromSeconds(10);

    private long? _answeredAt;
    private int _failures;

    /// <summary>The proxy answers this token like an ACME challenge, before it looks for a route.</summary>
    public static string Token { get; } = RandomNumberGenerator.GetHexString(32);

    public int Port => listener.Port;

    /// <summary>Why the port does not serve. Null if it does, or if it is not open.</summary>
    public string? Fault { get; private set; }

    public async Task LookAsync(bool isOpen, CancellationToken cancellation)
    {
        if (_answeredAt is { } last && clock.GetElapsedTime(last) < CallEvery) return;
        string? problem = isOpen ? await CallAsync(cancellation) : null;
        _answeredAt = isOpen && problem is null ? clock.GetTimestamp() : null;
        _failures = problem is null ? 0 : _failures + 1;
        Fault = _failures >= MostFailures ? Fault ?? problem : null;
    }

    private async Task<string?> CallAsync(CancellationToken cancellation)
    {
        var call = new DoorCall(listener, isTls, "", AcmeSecrets.ChallengePath + Token);
        DoorAnswer answer = await call.SendAsync(Patience, cancellation);
        // A full proxy serves. Its callers would fill the next node too.
        if (answer.Code == 200 || ClientSockets.OfProcess.IsBusy) return null;
        return answer.Problem ?? $"it answers its own check with {answer.Code}";
    }
}
