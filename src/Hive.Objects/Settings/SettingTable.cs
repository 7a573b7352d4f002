using System.Collections.Immutable;

namespace Hive.Objects;

/// <summary>
/// All settings of a cluster. Register new ones here and nowhere else: <c>hive config</c> and the
/// reference page are made from this table.
/// </summary>
public static class SettingTable
{
    public static readonly Setting<long> NodeTimeout = Seconds("nodeTimeout", "4s", "3s", "5m",
        "How long a drone may be silent until its node is NotReady and its pods get no traffic. "
        + "A drone uses a new value from its next session on.");

    public static readonly Setting<long> StandInAfter = Seconds("standInAfter", "0s", "0s", "1d",
        "How long a node is NotReady until the pods of ReplicaSets get stand-ins on other nodes.");

    public static readonly Setting<long> EvictAfter = Seconds("evictAfter", "5m", "1s", "30d",
        "How long a pod without a toleration of its own stays on a node that is NotReady. Applies to new pods.");

    public static readonly Setting<long> ColdStartGrace = Seconds("coldStartGrace", "2m", "0s", "1d",
        "How long the pods of a missing node are left alone after all nodes were away, as after a power cut.");

    public static readonly Setting<bool> FenceStatefulSets = new("fenceStatefulSets", "false", "true or false",
        "Whether a node stops the pods of StatefulSets when it loses the queens, so that another node can start them. "
        + "Applies to new pods. It is true in a cluster that was founded by release 0.1.0.", TryFlag);

    public static ImmutableArray<Setting> All { get; } = [NodeTimeout, StandInAfter, EvictAfter, ColdStartGrace, FenceStatefulSets];

    /// <summary>Null if there is no such setting.</summary>
    public static Setting? Find(string name) => All.FirstOrDefault(setting => setting.Name == name);

    /// <summary>The error for a name that <see cref="Find"/> does not know.</summary>
    public static string Unknown(string name) => Spelling.Nearest(name, All.Select(setting => setting.Name)) is { } nearest
        ? $"there is no setting \"{name}\"; did you mean \"{nearest}\"?"
        : $"there is no setting \"{name}\"; `hive config get` lists all settings";

    private static Setting<long> Seconds(string name, string usual, string least, string most, string description)
    {
        Invariant.Check(Moment.TrySpan(least, out TimeSpan shortest) & Moment.TrySpan(most, out TimeSpan longest));
        return new(name, usual, $"a duration from {least} to {most}, such as 90s or 2m", description, TryRead);

        bool TryRead(string text, out long seconds)
        {
            bool parsed = Moment.TrySpan(text, out TimeSpan span);
            seconds = span.Ticks / TimeSpan.TicksPerSecond;
            return parsed && span >= shortest && span <= longest;
        }
    }

    private static bool TryFlag(string text, out bool value)
    {
        value = text == "true";
        return value || text == "false";
    }
}
