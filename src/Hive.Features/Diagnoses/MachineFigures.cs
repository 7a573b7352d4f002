using System.Collections.Concurrent;
using System.Security.Authentication;
using Hive.Api.Tunnels;
using Hive.Api;
using Hive.Api.Drones;
using Hive.Api.Storage;
using Hive.Diagnoses;
using Hive.Features.Queens;
using Hive.Objects;
using Hive.Queen;
using Hive.Timeline;

namespace Hive.Features.Diagnoses;

/// <summary>The report of one queen or drone.</summary>
/// <param name="IsCurrent">False if it has not answered the last question.</param>
internal sealed record MachineReading(ObjectName Owner, MemberReport Report, DateTimeOffset Time, bool IsCurrent = true);

/// <summary>Reads the reports of all queens and drones, but only on demand, and at most about one a second.</summary>
internal sealed class MachineFigures(IQueen queen, ObjectStorage storage, QueenProbe queens, DroneDialer drones, ApiServerOptions options)
{
    private const int AtOnce = 8, LeastSecondsBetween = 15;
    private static readonly TimeSpan Forgotten = TimeSpan.FromHours(2);

    private readonly ConcurrentDictionary<ObjectName, MachineReading> _readings = [];
    private readonly Lock _gate = new();
    private Task? _round;
    private long _begun;

    public MachineReading[] Readings => [.. _readings.Values.OrderBy(one => one.Owner.Path, StringComparer.Ordinal)];

    /// <summary>Starts a round if one is due. Returns the newest round.</summary>
    /// <param name="patience">A round that has already run this long is not awaited, so a slow one delays only the first question.</param>
    public Task RefreshAsync(TimeSpan patience)
    {
        lock (_gate)
        {
            if (_round is { IsCompleted: false } && options.Time.GetElapsedTime(_begun) > patience) return Task.CompletedTask;
            bool isOld = options.Time.GetElapsedTime(_begun).TotalSeconds > Math.Max(LeastSecondsBetween, _readings.Count);
            if (_round is not null && !(_round.IsCompleted && isOld)) return _round;
            // After a long time without a question, the certificates may have been renewed.
            if (options.Time.GetElapsedTime(_begun) > Forgotten) _readings.Clear();
            _begun = options.Time.GetTimestamp();
            _round = Task.Run(ReadAllAsync);
            options.Loops.Observe("member-reports", _round);
            return _round;
        }
    }

    private Task ReadAllAsync()
    {
        QueenStatus status = queen.Status;
        Dictionary<ObjectName, Func<CancellationToken, Task<MemberReport?>>> all = [];
        foreach (QueenMember member in status.Members)
        {
            all[ClusterFacts.Queen(member.Name)] =
                stop => member.Id == status.Self ? Task.FromResult<MemberReport?>(OwnReport()) : queens.ReportAsync(member, stop);
        }
        foreach (Node node in storage.Scan<Node>(storage.Local, "")) all[ClusterFacts.Node(node.Name)] = stop => AskAsync(node, stop);
        foreach (ObjectName gone in _readings.Keys.Except(all.Keys)) _readings.TryRemove(gone, out _);
        var bound = new ParallelOptions { MaxDegreeOfParallelism = AtOnce };
        return Parallel.ForEachAsync(all, bound, (one, _) => ReadAsync(one.Key, one.Value));
    }

    private async ValueTask ReadAsync(ObjectName owner, Func<CancellationToken, Task<MemberReport?>> read)
    {
        using var timeout = new CancellationTokenSource(options.Limits.QueenProbeTimeout, options.Time);
        MemberReport? report;
        try
        {
            report = await read(timeout.Token);
        }
        catch (Exception away) when (away is HttpRequestException or IOException or AuthenticationException or OperationCanceledException)
        {
            report = null;
        }
        // The end of a silent machine's certificate may be the reason for its silence.
        _readings[owner] = report is null && _readings.TryGetValue(owner, out MachineReading? last)
            ? last with { IsCurrent = false }
            : new MachineReading(owner, report ?? MemberReport.Empty, options.Time.GetUtcNow());
    }

    private MemberReport OwnReport() => queen.Status.ToReport().With(options.MetricsSources);

    private async Task<MemberReport?> AskAsync(Node node, CancellationToken cancellation)
    {
        if (storage.Local.Get(Sessions.Key(node.Name)) is null || DroneAddress.Of(node) is not { } drone) return null;
        return await drones.ReportAsync(drone, cancellation);
    }
}
