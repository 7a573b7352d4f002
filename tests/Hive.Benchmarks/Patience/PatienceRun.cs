using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Hive.Benchmarks.Scheduling;
using Hive.Client.Connections;
using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.TestKit;

namespace Hive.Benchmarks.Patience;

/// <summary>
/// Compares the drone's failure detector with a fixed time-out. Both kinds of drones reach three real
/// queens through the same proxies at the same time, and all begin at the first queen.
/// </summary>
internal static class PatienceRun
{
    public const string Usage =
        """
               Hive.Benchmarks patience [DRONES]
                 drones whose queen is slow, frozen or dead, with the failure detector and with a fixed time-out of 1.5 s
        """;

    private static readonly TimeSpan Fixed = TimeSpan.FromSeconds(1.5), Frozen = TimeSpan.FromHours(1);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(5), Slow = TimeSpan.FromSeconds(20), Aftermath = TimeSpan.FromSeconds(6);

    /// <summary>How long a growing load needs to reach its full delay.</summary>
    private static readonly TimeSpan Growth = TimeSpan.FromSeconds(10);

    private static readonly (string Name, Func<SlowLine[], CancellationToken, Task> Fault)[] Scenarios =
    [
        ("one queen killed", (lines, _) => Now(lines[0].Cut)),
        ("one queen frozen", (lines, _) => Now(() => lines[0].Delay = () => Frozen)),
        ("one queen slow", (lines, cancellation) => SlowDownAsync(lines[..1], seconds: 1.8, cancellation)),
        ("all queens slow", (lines, cancellation) => SlowDownAsync(lines, seconds: 1.8, cancellation)),
        ("one queen slow, then frozen", async (lines, cancellation) =>
        {
            await SlowDownAsync(lines[..1], seconds: 1, cancellation);
            lines[0].Delay = () => Frozen;
        }),
    ];

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        int count = args is [var given] ? int.Parse(given, CultureInfo.InvariantCulture) : 20;
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 3);
        using CertificateAuthority authority = new CertificateFolder(cluster.Pki).LoadAuthorityWithKey(null);
        int nodes = 0;
        foreach ((string name, Func<SlowLine[], CancellationToken, Task> fault) in Scenarios)
        {
            await using SlowLine first = new(cluster.Api("queen-1")), second = new(cluster.Api("queen-2")),
                third = new(cluster.Api("queen-3"));
            SlowLine[] lines = [first, second, third];
            RenewingDrone[] Drones(TimeSpan longest) =>
                [.. Enumerable.Range(0, count).Select(_ => Drone(nodes++, lines, authority, new QueenPatience(longest)))];
            // The detector never goes below the fixed time-out, so this bound switches it off.
            RenewingDrone[] withFixed = Drones(Fixed), withDetector = Drones(QueenPatience.Longest);
            await PlayAsync([.. withFixed, .. withDetector], () => fault(lines, cancellation), cancellation);
            Print(name, "fixed 1.5 s", withFixed);
            Print(name, "detector", withDetector);
        }
        return 0;
    }

    private static async Task PlayAsync(RenewingDrone[] drones, Func<Task> fault, CancellationToken cancellation)
    {
        var end = new TaskCompletionSource();
        var running = new List<Task>();
        foreach (RenewingDrone drone in drones)
        {
            var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            running.Add(drone.RunAsync(end.Task, opened, cancellation));
            await await Task.WhenAny(opened.Task, running[^1]);
        }
        await Task.Delay(Calm, cancellation);
        await fault();
        await Task.Delay(Aftermath, cancellation);
        end.SetResult();
        await Task.WhenAll(running);
        foreach (RenewingDrone drone in drones) await drone.DisposeAsync();
    }

    /// <summary>Delays each answer by a random time. Its upper bound grows to <paramref name="seconds"/>.</summary>
    private static Task SlowDownAsync(SlowLine[] lines, double seconds, CancellationToken cancellation)
    {
        long start = Stopwatch.GetTimestamp();
        foreach (SlowLine line in lines)
        {
            line.Delay = () =>
                TimeSpan.FromSeconds(seconds * Math.Min(1, Stopwatch.GetElapsedTime(start) / Growth) * Random.Shared.NextDouble());
        }
        return Task.Delay(Slow, cancellation);
    }

    private static Task Now(Action fault)
    {
        fault();
        return Task.CompletedTask;
    }

    private static RenewingDrone Drone(int number, SlowLine[] lines, CertificateAuthority authority, QueenPatience patience)
    {
        Node node = SimulatedCluster.Node(number);
        node = node with { Status = node.Status with { Addresses = [new NodeAddress { Type = "InternalIP", Address = "127.0.0.1" }] } };
        var subject = new CertificateSubject(CertificateNames.UserOfNode(node.Name), CertificateNames.Nodes, []);
        var credentials = new ClientCredentials(X509Certificate2.CreateFromPem(authority.CertificatePem),
            authority.Issue(subject, CertificateUse.Client, DateTimeOffset.UtcNow).ToCertificate());
        return new RenewingDrone(node, new QueenPool([.. lines.Select(line => line.Address)], credentials), patience);
    }

    private static void Print(string scenario, string rule, RenewingDrone[] drones)
    {
        double[] gaps = [.. drones.Select(drone => drone.LongestGap.TotalSeconds)];
        int moves = drones.Sum(drone => drone.Moves), lost = drones.Count(drone => drone.LostSession);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{scenario,-28} {rule,-12} {moves,3} changes of queen, {lost,2} of {drones.Length} sessions lost, "
            + $"longest gap: median {Distribution.Median(gaps):F2} s, worst {gaps.Max():F2} s"));
    }
}
