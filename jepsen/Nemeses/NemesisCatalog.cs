using Hive.Jepsen.Members;
using Hive.Jepsen.Workloads;

namespace Hive.Jepsen.Nemeses;

/// <summary>All kinds of faults. To add one, write its file and add one line here.</summary>
public static class NemesisCatalog
{
    /// <summary>No fault at all.</summary>
    public const string None = "none";

    private static IReadOnlyList<INemesis> All =>
    [
        new KillNemesis(),
        new KillAllNemesis(),
        new PauseNemesis(),
        new PartitionNemesis("partition", [.. PartitionShapes.All]),
        .. PartitionShapes.All.Select(shape => new PartitionNemesis("partition-" + shape.Name, [shape])),
        .. ClockNemesis.All,
        new SlowNemesis(),
        new SlowDisksNemesis(),
        new LossNemesis(),
        new DiskFullNemesis(),
        .. DamageNemesis.All,
        new GoBackNemesis(),
        new TransferNemesis(),
        new RollingRestartNemesis(),
        new UpgradeNemesis(),
        new DataLossNemesis(),
        new ChurnNemesis(),
        new CopyNemesis(),
        .. DroneNemesis.All,
    ];

    public static IReadOnlyList<string> Names => [None, .. All.Select(n => n.Name)];

    /// <summary>Creates a new instance, because some kinds remember their last fault.</summary>
    public static INemesis Create(string name) => All.First(n => n.Name == name);

    /// <summary>
    /// All kinds of faults that suit a workload. Faults of drones need a workload with drones.
    /// </summary>
    public static IEnumerable<string> For(string workload) =>
        All.Where(n => workload == WorkloadCatalog.WithDrones || !n.Needs.HasFlag(MemberNeeds.Drones)).Select(n => n.Name);

    public static MemberNeeds Needs(IEnumerable<string> names) => names.Where(n => n != None)
        .Aggregate(MemberNeeds.None, (needs, name) => needs | Create(name).Needs);
}
