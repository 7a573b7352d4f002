using Hive.Compose;
using Hive.Objects;
using Hive.Transfer.Copying;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// Finds the services of a Compose project that a rollback cannot leave in their present version. An earlier
/// service may need a port that another one has now, or a network that the others have left.
/// </summary>
internal sealed class ComposeConflicts
{
    private readonly List<Rollback> _rollbacks = [];

    /// <param name="Then">The Services and policies of its namespace at the moment to which it goes back.</param>
    private sealed record Rollback(ComposeParts Parts, IReadOnlyList<SavedObject> Then, IReadOnlyList<SavedObject> Now);

    public void Add(ComposeParts parts, IReadOnlyList<SavedObject> then, IReadOnlyList<SavedObject> now) =>
        _rollbacks.Add(new(parts, then, now));

    /// <exception cref="RefusalException">The rollback would take a service down.</exception>
    public void Refuse()
    {
        string[] problems = [.. _rollbacks.SelectMany(FindProblems).Distinct()];
        if (problems.Length == 0) return;
        const string Remedy = "Name these services in the same rollback, or apply the earlier Compose file. Nothing was changed";
        throw new RefusalException(string.Join('\n', problems.Append(Remedy)));
    }

    private static string? ServiceOf(SavedObject part) => part.Label(ComposeNames.ServiceLabel);

    private static IEnumerable<T> Read<T>(IEnumerable<SavedObject> parts) where T : HiveObject, new() =>
        parts.Where(part => part.Kind == new T().Kind).Select(part => VolumeObjects.Read<T>(part.Json));

    private static IEnumerable<string> PortsOf(IEnumerable<SavedObject> parts) => Read<Service>(parts)
        .Where(service => service.Spec.Type == ServiceType.LoadBalancer)
        .SelectMany(service => service.Spec.Ports)
        .Select(port => $"{port.Port}/{port.Protocol}");

    /// <summary>A service's policy admits the members of each of its networks, by their labels.</summary>
    private static IEnumerable<string> NetworksOf(IEnumerable<SavedObject> parts) => Read<NetworkPolicy>(parts)
        .SelectMany(policy => policy.Spec.Ingress)
        .SelectMany(rule => rule.From)
        .Where(peer => peer.NamespaceSelector is null)
        .Select(peer => $"{peer.PodSelector?.MatchLabels}");

    private static bool AreConnected(IEnumerable<SavedObject> one, IEnumerable<SavedObject> other) =>
        NetworksOf(one).Intersect(NetworksOf(other)).Any();

    private IEnumerable<string> FindProblems(Rollback rollback)
    {
        SavedObject workload = rollback.Parts.Workload;
        SavedObject[] ownThen = [.. rollback.Then.Where(rollback.Parts.Contains)];
        SavedObject[] ownNow = [.. rollback.Now.Where(rollback.Parts.Contains)];
        bool IsOfProject(SavedObject part) => part.Label(ComposeNames.ProjectLabel) == workload.Label(ComposeNames.ProjectLabel);
        bool Stays(SavedObject part) => !_rollbacks.Any(other => other.Parts.Contains(part));

        foreach (var staying in rollback.Now.Where(IsOfProject).Where(Stays).GroupBy(ServiceOf))
        {
            if (PortsOf(ownThen).Intersect(PortsOf(staying)).FirstOrDefault() is { } port)
            {
                yield return $"{ServiceOf(workload)} would need the port {port}, which {staying.Key} has now";
            }
            IEnumerable<SavedObject> otherThen = rollback.Then.Where(part => IsOfProject(part) && ServiceOf(part) == staying.Key);
            bool wereAlwaysConnected = AreConnected(ownThen, otherThen) && AreConnected(ownNow, staying);
            if (wereAlwaysConnected && !AreConnected(ownThen, staying))
            {
                yield return $"{ServiceOf(workload)} would share no network with {staying.Key}";
            }
        }
    }
}
