using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Hive.Drone.Contracts;
using Hive.Network.Keepers;
using Hive.Network.LoadBalancers;
using Hive.Network.Segment;

namespace Hive.Network;

/// <summary>Answers for the addresses of load balancers, and serves their health check ports.</summary>
/// <param name="announcer">Null without Hive's own pod network. This object disposes it.</param>
internal sealed class BalancerKeeper(NetworkView view, AddressAnnouncer? announcer, SegmentProbe probe, NodeNetworkOptions options)
    : IAsyncDisposable
{
    /// <summary>One lost answer of a stranger must not free its address.</summary>
    private static readonly TimeSpan AfterStranger = TimeSpan.FromSeconds(15);

    /// <summary>The addresses that this node should take, with the time at which a stranger has last answered for each.</summary>
    private readonly ConcurrentDictionary<IPAddress, long> _ofStrangers = [];
    private readonly HealthCheckServer _healthChecks = new(options.AnyAddress);
    private volatile IPAddress[] _takenOver = [];

    /// <summary>The addresses that this machine's kernel has.</summary>
    public IEnumerable<IPAddress> Held => announcer?.Present ?? [];

    /// <summary>Returns false if it must be tried again.</summary>
    public async Task<bool> ApplyAsync(NameStanding standing, CancellationToken cancellation)
    {
        ImmutableArray<IPAddress> own = AnnouncementRule.Of(options.Node, view.Services.All(), view.Slices.All(), view.Nodes.All());
        foreach (IPAddress gone in _ofStrangers.Keys.Except(own)) _ofStrangers.TryRemove(gone, out _);
        bool mayTake = announcer is not null && standing == NameStanding.Acting && !own.IsEmpty;
        if (mayTake) await AskForStrangersAsync(own.Except(Held).Except(_ofStrangers.Keys), cancellation);
        string? refused = standing switch
        {
            NameStanding.Acting => announcer?.Apply([.. own.Except(_ofStrangers.Keys).Union(_takenOver)]),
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
        ArpQuestion[] questions = [.. orphaned.Select(address => new ArpQuestion(address))];
        Dictionary<IPAddress, ArpAnswers> answers = await probe.AskAsync(questions, onlyOnSegment: false, cancellation);
        IPAddress[] unanswered = [.. orphaned.Where(address => answers.GetValueOrDefault(address) is { IsSilence: true })];
        if (unanswered.SequenceEqual(_takenOver)) return;
        _takenOver = unanswered;
        view.NoteChange();
    }

    /// <summary>Asks again for the addresses of strangers, and takes those that they have given up.</summary>
    public async Task AskAgainAsync(CancellationToken cancellation)
    {
        await AskForStrangersAsync(_ofStrangers.Keys, cancellation);
        foreach ((IPAddress address, long heardAt) in _ofStrangers)
        {
            if (options.Clock.GetElapsedTime(heardAt) < AfterStranger) continue;
            _ofStrangers.TryRemove(address, out _);
            view.NoteChange();
        }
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

    private async Task AskForStrangersAsync(IEnumerable<IPAddress> addresses, CancellationToken cancellation)
    {
        ArpQuestion[] questions = [.. addresses.Select(address => new ArpQuestion(address, ArpQuestion.BeforeTaking))];
        foreach ((IPAddress address, ArpAnswers answers) in await probe.AskAsync(questions, onlyOnSegment: true, cancellation))
        {
            if (answers.Strangers.Count > 0) _ofStrangers[address] = options.Clock.GetTimestamp();
        }
    }
}
