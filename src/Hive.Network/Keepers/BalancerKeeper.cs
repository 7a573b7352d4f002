using System.Collections.Immutable;
using System.Net;
using Hive.Drone;
using Hive.Network.LoadBalancers;
using Hive.Network.Routes;

namespace Hive.Network;

/// <summary>Answers for the addresses of load balancers, and serves their health check ports.</summary>
/// <param name="announcer">Null without Hive's own pod network. This object disposes it.</param>
internal sealed class BalancerKeeper(NetworkView view, AddressAnnouncer? announcer, NodeNetworkOptions options) : IAsyncDisposable
{
    private readonly HealthCheckServer _healthChecks = new(options.AnyAddress);
    private volatile IPAddress[] _takenOver = [];

    /// <summary>Returns false if it must be tried again.</summary>
    public async Task<bool> ApplyAsync(NameStanding standing)
    {
        ImmutableArray<IPAddress> own = AnnouncementRule.Of(options.Node, view.Services.All(), view.Slices.All(), view.Nodes.All());
        string? refused = standing switch
        {
            NameStanding.Acting => announcer?.Apply([.. own.Union(_takenOver)]),
            NameStanding.Refused => announcer?.Apply([]),
            _ => null,
        };
        if (refused is not null) options.Log.AddressNotAnnounced(refused);
        string? closed = await _healthChecks.ApplyAsync(HealthCheck.Of(options.Node, view.Services.All(), view.Slices.All()));
        if (closed is not null) options.Log.HealthChecksClosed(closed);
        return refused is null && closed is null;
    }

    /// <summary>Probes the other nodes, and takes the traffic and the addresses from those that are dead.</summary>
    public async Task ProbeAsync(PathWatch paths, CancellationToken cancellation)
    {
        IReadOnlySet<string> dead = await paths.ProbeAsync(cancellation);
        if (!dead.SetEquals(view.DeadNodes))
        {
            view.DeadNodes = dead;
            options.Log.DeadNodesChanged(dead.Count == 0 ? "none" : string.Join(", ", dead.Order(StringComparer.Ordinal)));
            view.NoteChange();
        }
        IPAddress[] orphaned = TakeoverRule.Of(options.Node, view.Services.All(), view.Slices.All(), view.Nodes.All(), dead);
        IPAddress[] unanswered = await announcer!.FindUnansweredAsync(orphaned, options.Clock, cancellation);
        if (unanswered.SequenceEqual(_takenOver)) return;
        _takenOver = unanswered;
        view.NoteChange();
    }

    /// <summary>Restores the addresses that other programs have removed, and repeats the announcements.</summary>
    public void Repair(bool hasSession)
    {
        if (announcer?.Repair() is { } refused) options.Log.AddressNotAnnounced(refused);
        string? unsent = announcer?.Repeat(hasSession, AnnouncementRule.Candidates(view.Nodes.All()));
        if (unsent is not null) options.Log.AddressNotAnnounced(unsent);
    }

    public async ValueTask DisposeAsync()
    {
        await _healthChecks.DisposeAsync();
        announcer?.Dispose();
    }
}
