using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Shop;

/// <param name="Text">The answer, which names its version and key, or what went wrong.</param>
internal sealed record Visit(int Order, TimeSpan At, bool Ok, string Text);

/// <summary>Stands outside the cluster, knows one address, verifies the certificate, and writes numbered orders all the time.</summary>
internal sealed class Visitor : IAsyncDisposable
{
    public const string Host = "shop.test";

    /// <summary>This number of visits in a row reaches all web pods.</summary>
    private const int Sample = 9;
    private const string Url = $"https://{Host}/cgi-bin/orders";
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(300);

    private readonly ConcurrentQueue<Visit> _visits = [];
    private readonly PeriodicTimer _timer = new(Pace);
    private readonly Caller _caller;
    private readonly Task _ordering;

    /// <param name="patience">A request that takes longer has failed.</param>
    public Visitor(Site site, IPAddress address, X509Certificate2 trusted, TimeSpan patience)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { trusted },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        var tls = new SslClientAuthenticationOptions { CertificateChainPolicy = policy };
        _caller = new Caller(site, tls, address, patience);
        _ordering = OrderAsync();
    }

    public Visit[] Since(TimeSpan time) => [.. _visits.Where(visit => visit.At >= time)];

    /// <summary>The longest time between two successful orders.</summary>
    public TimeSpan LongestPauseSince(TimeSpan start)
    {
        TimeSpan[] served = [start, .. Since(start).Where(visit => visit.Ok).Select(visit => visit.At)];
        return served.Zip(served.Skip(1), (one, next) => next - one).Max();
    }

    /// <summary>Waits for visits that begin from now on.</summary>
    public async Task<Visit[]> NextAsync(int count)
    {
        TimeSpan from = Period.Now;
        await Poll.UntilAsync(() => Since(from) is var visits && (visits.Length >= count || visits.Any(visit => !visit.Ok)), "visits");
        return Since(from);
    }

    /// <summary>Returns null if the next visits get this answer from all web pods.</summary>
    public async Task<string?> FindWrongAnswerAsync(string expected)
    {
        Visit? wrong = (await NextAsync(Sample)).FirstOrDefault(visit => !visit.Ok || visit.Text != expected);
        return wrong is null ? null : $"the visitor gets \"{wrong.Text}\" in place of \"{expected}\"";
    }

    /// <summary>Call this after a command has said that the shop serves.</summary>
    public async Task MustBeServedAsync(string expected)
    {
        if (await FindWrongAnswerAsync(expected) is { } problem) Xunit.Assert.Fail($"after exit code 0, {problem}");
    }

    /// <summary>Includes the order that was under way at the start.</summary>
    public IEnumerable<int> OrdersDuring((TimeSpan From, TimeSpan To) time) =>
        Since(time.From).Where(visit => visit.At < time.To).SelectMany(visit => new[] { visit.Order - 1, visit.Order });

    /// <summary>The acknowledged orders that the shop no longer lists.</summary>
    public async Task<int[]> LostOrdersAsync()
    {
        int[] acknowledged = [.. _visits.Where(visit => visit.Ok).Select(visit => visit.Order)];
        (bool ok, string text) = await _caller.AskAsync(Url);
        if (!ok) throw new InvalidOperationException($"the orders cannot be listed: {text}");
        HashSet<string> listed = [.. text.Split('\n')];
        return [.. acknowledged.Where(order => !listed.Contains($"{order}"))];
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _ordering;
        _caller.Dispose();
    }

    private async Task OrderAsync()
    {
        for (int order = 1; await _timer.WaitForNextTickAsync(); order++)
        {
            TimeSpan at = Period.Now;
            (bool ok, string text) = await _caller.AskAsync(Url, $"{order}");
            _visits.Enqueue(new Visit(order, at, ok, text));
        }
    }
}
