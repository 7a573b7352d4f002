namespace Hive.Operations.Verdicts;

/// <summary>How much a wait demands. Each goal includes those before it.</summary>
public enum WaitGoal { Started, Ready, Serving }

/// <summary>The parameters of <c>GET /hive/v1/rollouts</c>.</summary>
/// <param name="Namespace">Empty for all namespaces.</param>
/// <param name="Targets">Objects of that namespace. An empty list asks for all workloads.</param>
public sealed record RolloutQuestion(string Namespace, WaitGoal Goal, IReadOnlyList<WaitTarget> Targets)
{
    public const string Path = "/hive/v1/rollouts";

    /// <summary>Keeps the request's first line below 8 kB, also with the longest names.</summary>
    public const int MostTargets = 20;

    public string ToPathAndQuery()
    {
        IEnumerable<string> objects = Targets.Select(one => "&object=" + Uri.EscapeDataString($"{one.ApiVersion}/{one.Kind}/{one.Name}"));
        string goal = Goal.ToString().ToLowerInvariant();
        return $"{Path}?namespace={Uri.EscapeDataString(Namespace)}&goal={goal}{string.Concat(objects)}";
    }

    /// <summary>Reads a value of the parameter <c>object</c>. Returns null if it names nothing that can be judged.</summary>
    public static WaitTarget? ParseTarget(string space, string text)
    {
        if (text.Split('/') is not [_, .., var kind, { Length: > 0 } name] parts) return null;
        var target = new WaitTarget(string.Join('/', parts[..^2]), kind, space, name);
        return target.CanBeJudged() ? target : null;
    }

    /// <summary>
    /// Lists the kinds that <see cref="RolloutRules"/> needs. Owners come before what they own, so that
    /// a reader of several lists gets no pod that is older than its owner's status.
    /// </summary>
    public IEnumerable<(string ApiVersion, string Kind)> ListInputs()
    {
        IEnumerable<(string ApiVersion, string Kind)> asked = Targets.Count == 0
            ? WaitTarget.Workloads
            : Targets.Select(target => (target.ApiVersion, target.Kind));
        List<(string ApiVersion, string Kind)> inputs = [.. asked.Where(one => one.Kind is not ("Pod" or "ReplicaSet"))];
        if (asked.Any(one => one.Kind is "Deployment" or "ReplicaSet")) inputs.Add(("apps/v1", "ReplicaSet"));
        if (asked.Any(one => one.Kind == "DaemonSet")) inputs.Add(("apps/v1", "ControllerRevision"));
        if (Targets.Count > 0) inputs.Add(("v1", "Service"));
        inputs.Add(("v1", "Pod"));
        return inputs.Distinct();
    }
}
