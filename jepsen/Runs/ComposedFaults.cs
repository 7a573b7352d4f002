using Hive.Jepsen.Members;
using Hive.Jepsen.Nemeses;
using Hive.Jepsen.Workloads;

namespace Hive.Jepsen.Runs;

/// <summary>
/// Combinations of simultaneous faults, chosen by seed from all that suit a workload. Faults that
/// remove data or members share one track. So only one of them is active at a time, and a majority
/// keeps the acknowledged data.
/// </summary>
public static class ComposedFaults
{
    private const int Tracks = 3, KindsOfOneTrack = 2;
    private const string Upgrade = "upgrade", UpgradedWorkload = "append";

    /// <summary>
    /// Returns this many combinations, for alternating workloads. All kinds that suit a workload
    /// are used about equally often. Container engines are killed in a separate run, because their
    /// containers continue without a drone (docs/decisions/drone.md). The upgrade has a separate run
    /// too, because the older release does not survive the loss of its files.
    /// </summary>
    public static IEnumerable<(string Workload, string Nemesis)> Deal(int count, int seed)
    {
        var random = new Random(seed);
        var dealt = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (int i = 0; i < count; i++)
        {
            string workload = WorkloadCatalog.Names[i % WorkloadCatalog.Names.Count];
            yield return (workload, Choose(Kinds(workload).Where(n => !Needs(n, MemberNeeds.Engines)), dealt, random));
        }
        yield return (WorkloadCatalog.WithDrones,
            Choose(Kinds(WorkloadCatalog.WithDrones).Where(n => Needs(n, MemberNeeds.Engines) || !Needs(n, MemberNeeds.Drones)),
                dealt, random));
        yield return (UpgradedWorkload, $"{Upgrade}+{Choose(Kinds(UpgradedWorkload).Where(n => !TakesState(n)), dealt, random)}");
    }

    private static IEnumerable<string> Kinds(string workload) => NemesisCatalog.For(workload).Where(kind => kind != Upgrade);

    private static string Choose(IEnumerable<string> kinds, SortedDictionary<string, int> dealt, Random random)
    {
        string[] deck = [.. kinds];
        random.Shuffle(deck);
        // Faults of drones come first among equals, because few runs can have them.
        deck = [.. deck.OrderBy(kind => dealt.GetValueOrDefault(kind)).ThenBy(kind => !Needs(kind, MemberNeeds.Drones))];
        string[] takers = [.. deck.Where(TakesState).Take(KindsOfOneTrack)];
        string[] others = [.. deck.Where(kind => !TakesState(kind)).Take((Tracks - 1) * KindsOfOneTrack)];
        foreach (string kind in takers.Concat(others)) dealt[kind] = dealt.GetValueOrDefault(kind) + 1;
        return string.Join('+', takers.Concat(others).Chunk(KindsOfOneTrack).Select(track => string.Join(',', track)));
    }

    private static bool TakesState(string nemesis) => NemesisCatalog.Create(nemesis).TakesState;

    private static bool Needs(string nemesis, MemberNeeds need) => NemesisCatalog.Needs([nemesis]).HasFlag(need);
}
