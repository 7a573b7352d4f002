using Hive.Admission;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Features.Standby;

/// <summary>What the leader remembers between rounds. It turns objects and reports into the input of the planner.</summary>
internal sealed class StandbyMemory(ObjectStorage storage, ReplicaSurvey survey, StandbyMutant mutant)
{
    /// <summary>The scheduler's filters read all pods. So they run only this often for a group whose pods are in place.</summary>
    private static readonly TimeSpan LacksHoldFor = TimeSpan.FromSeconds(10);

    private readonly FenceWatch _fences = new();
    private Dictionary<string, (LagWatch Lag, RolloutWatch Rollouts)> _volumes = [];
    private Dictionary<string, WorkloadTemplates> _templates = [];
    private HashSet<string> _fenced = [];

    /// <summary>By the folder of a group's first volume. See <see cref="NodeStanding.Lack"/>.</summary>
    private readonly Dictionary<string, Dictionary<string, string>> _lacks = [];
    private TimeSpan _lacksSince;

    public bool IsFenced(string node) => _fenced.Contains(node);

    public RolloutWatch RolloutsOf(UsedVolume volume) => _volumes[volume.Volume.Metadata.Uid].Rollouts;

    /// <summary>Call this after each read of the store, and before the drones are asked.</summary>
    /// <param name="now">The leader's monotonic time.</param>
    public void Observe(StandbyCluster cluster, TimeSpan now)
    {
        if (now - _lacksSince >= LacksHoldFor)
        {
            _lacks.Clear();
            _lacksSince = now;
        }
        _fenced = [];
        foreach (string node in cluster.Nodes.Keys.Union(cluster.Volumes.Select(volume => volume.Record.Primary)))
        {
            bool isFenced = _fences.Observe(node, cluster.Nodes.GetValueOrDefault(node), cluster.HasSession(node), now);
            if (isFenced) _fenced.Add(node);
        }
        _volumes = cluster.Volumes.Select(volume => volume.Volume.Metadata.Uid)
            .ToDictionary(uid => uid, uid => _volumes.GetValueOrDefault(uid, (new LagWatch(), new RolloutWatch())));

        ILookup<string, UsedVolume> spaces = cluster.Volumes
            .Where(volume => volume.Volume.Spec.ClaimRef is { Namespace.Length: > 0 })
            .ToLookup(volume => volume.Volume.Spec.ClaimRef!.Namespace);
        _templates = spaces.ToDictionary(
            space => space.Key, space => _templates.GetValueOrDefault(space.Key) ?? new WorkloadTemplates(storage, space.Key));
        foreach (IGrouping<string, UsedVolume> space in spaces)
        {
            TemplateSet templates = _templates[space.Key].Read(cluster.At);
            foreach (UsedVolume volume in space) RolloutsOf(volume).Read(cluster.At.Revision.Value, templates, volume.Record.Prepared);
        }
    }

    public VolumeGroup Describe(StandbyCluster cluster, UsedVolume[] volumes, Stamp time)
    {
        string primary = volumes[0].Record.Primary;
        Pod[] pods = [.. volumes.SelectMany(volume => volume.Pods).DistinctBy(pod => pod.Metadata.Uid)];
        bool hasWaitingPod = pods.Any(pod => pod.Spec.NodeName.Length == 0);
        Dictionary<string, string> lacks = FindLacks(cluster, volumes[0].Folder, pods, isUrgent: hasWaitingPod || IsFenced(primary));
        bool isRestored = volumes.Any(one => VolumeRecovery.Of(one.Volume) is not null || VolumeMove.TargetOf(one.Volume) is not null);
        string? meetingNode = VolumeUsers.FindMeetingNode(volumes, cluster.Volumes);

        bool Suits(Node node) => cluster.Placement.Suits(node, pods) && (meetingNode ?? node.Name) == node.Name;

        NodeStanding StandingOf(string name) => !cluster.Nodes.TryGetValue(name, out Node? node) ? new(name) : new(name)
        {
            MayWrite = cluster.HasSession(name) || MayWriteInAbsence(node),
            IsShuttingDown = NodeShutdown.IsShownBy(node),
            IsCordoned = node.Spec.Unschedulable,
            Suits = Suits(node),
            IsOpen = cluster.Placement.IsOpen(node, pods),
            Lack = lacks.GetValueOrDefault(name),
            FreeBytes = survey.AnswerOf(name)?.FreeBytes ?? 0,
        };

        string? FindObstacle(Pod pod) =>
            pod.Spec.NodeName == primary ? VolumeUsers.FindObstacle(pod) : cluster.Placement.FindTie(pod, primary);

        NodeStanding[] nodes = [.. cluster.Nodes.Keys.Union([primary]).Select(name => StandingOf(name) with { IsFenced = IsFenced(name) })];
        long now = time.Log.Ticks / TimeSpan.TicksPerSecond;

        // The store's wall time is of no use here, because it stands still after a leader's clock was ahead.
        long unixSeconds = new DateTimeOffset(time.Wall.ToDateTime()).ToUnixTimeSeconds();
        return new VolumeGroup([.. volumes.Select(volume => Describe(volume, volumes))], nodes, now, unixSeconds)
        {
            Obstacle = isRestored ? "a command is replacing its data" : pods.Select(FindObstacle).OfType<string>().FirstOrDefault(),
            IsBeingReplaced = isRestored,
            HasPodOnPrimary = pods.Any(pod => pod.Spec.NodeName == primary),
            HasWaitingPod = hasWaitingPod,
            HasOtherClaims = HasOtherClaims(pods, volumes),
        };
    }

    /// <summary>
    /// True while the pods of a stopped drone may run. A machine that has stopped answering may only be
    /// cut off, so its pods may write until they are fenced.
    /// </summary>
    private bool MayWriteInAbsence(Node node)
    {
        if (NodeAbsence.HonouredUntil(node) is not null) return true;
        bool isAbsent = NodeAbsence.Until(node) is not null && !NodeShutdown.IsShownBy(node);
        return isAbsent && !IsFenced(node.Name);
    }

    private static bool HasOtherClaims(Pod[] pods, UsedVolume[] volumes)
    {
        IEnumerable<string?> own = volumes.Select(volume => volume.Volume.Spec.ClaimRef?.Name);
        return pods.SelectMany(PodMobility.SharedClaims).Except(own).Any();
    }

    private Dictionary<string, string> FindLacks(StandbyCluster cluster, string folder, Pod[] pods, bool isUrgent)
    {
        if (mutant == StandbyMutant.SchedulerIsNotAsked) return [];
        if (!isUrgent && _lacks.TryGetValue(folder, out Dictionary<string, string>? known)) return known;
        return _lacks[folder] = cluster.Placement.FindLacks(pods);
    }

    private VolumeStanding Describe(UsedVolume volume, UsedVolume[] group)
    {
        Dictionary<string, ReplicaReport> reports = [];
        foreach (string node in volume.Record.Nodes)
        {
            if (survey.ReportOf(node, volume.Folder) is { } report) reports[node] = report;
        }
        return new VolumeStanding(volume.Folder, volume.Record, reports, _volumes[volume.Volume.Metadata.Uid].Lag)
        {
            WantedPartners = VolumeUsers.PartnersOf(volume, group),
            HasHadData = LocalStorage.HasData(volume.Volume),
            Mutant = mutant,
        };
    }
}
