namespace Hive.Diagnoses;

/// <summary>A subject of diagnoses that is no stored object, such as <c>queen/q1</c> or <c>cluster/store</c>.</summary>
public sealed record ClusterSubject(string Type, string Name)
{
    private const string Queen = "queen", Cluster = "cluster", Receiver = "receiver";

    internal static readonly string[] Parts = ["authority", "backups", "operations", "queens", "store", "upgrade"];

    /// <summary>Reads TYPE/NAME. Returns null for another form or type.</summary>
    public static ClusterSubject? Parse(string text) =>
        text.Split('/') is [(Queen or Cluster or Receiver) and var type, { Length: > 0 } name] ? new(type, name) : null;

    /// <summary>Says which names exist if this one does not. Otherwise returns null.</summary>
    public string? FindWrongName(ClusterFacts facts)
    {
        if (Type == Receiver) return null;
        string[] names = Type == Queen ? [.. facts.Queens.Select(queen => queen.Name)] : Parts;
        return names.Contains(Name) ? null : $"there is no {this}; there are: {string.Join(", ", names)}";
    }

    public Report Examine(ClusterView cluster, ITimeline timeline) => Diagnoser.Bounded(cluster, () =>
    {
        List<Trouble> troubles = [.. VitalsRule.Examine(cluster).Where(trouble => Is(trouble.Subject))];
        // The facts have only the receivers that fail, so this one may not exist.
        bool isKnown = Type != Receiver || troubles.Count > 0;
        if (isKnown) return Diagnoser.Explain(cluster, timeline, troubles, Health.Healthy, []);
        string note = $"No failure is recorded. To try it, run {ShellCommand.Cite($"hive alert test {Name}")}.";
        return new Report([], Health.Unknown, note, []);
    });

    public override string ToString() => $"{Type}/{Name}";

    private bool Is(ObjectName name) => name.Name == Name && name.Kind.Equals(Type, StringComparison.OrdinalIgnoreCase);
}
