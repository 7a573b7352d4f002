using System.Text.Json.Nodes;

namespace Hive.Diagnoses;

/// <summary>A custom resource, a definition of one, or an APIService reports a failure in its conditions.</summary>
internal static class ConditionRule
{
    private static readonly string[] Good = ["Ready", "Available", "Healthy", "Synced", "Established", "NamesAccepted", "Accepted",
        "Programmed"];
    private static readonly string[] Bad = ["Degraded", "Failed", "Stalled", "Error"];

    public static IEnumerable<Trouble> Examine(NamespaceView space) =>
        Among(space.Cluster, CustomObjects(space.Cluster, space.Name).Where(one => !GatewayRule.Covers(space.Cluster, one)))
            .Where(own => !space.Found.HasOwner(own.Subject));

    public static IEnumerable<Trouble> Examine(ClusterView cluster) =>
        Among(cluster, CustomObjects(cluster, "").Concat(cluster.All<APIService>())
        .Concat(cluster.All<CustomResourceDefinition>().Select(one => one with { Spec = new() })));

    public static IEnumerable<HiveObject> CustomObjects(ClusterView cluster, string space) =>
        cluster.CustomKinds.Where(kind => kind.Namespaced == space.Length > 0).SelectMany(kind => cluster.Scan(kind, space));

    /// <summary>The state of a custom resource without a diagnosis.</summary>
    public static (Health, string) Judge(HiveObject value)
    {
        // A route of Gateway API has conditions for each of its parents.
        var ofParents = new SpecReader((value as CustomObject)?["status"]).Items("parents").SelectMany(one => one.Items("conditions"));
        JsonObject[] all = [.. ConditionsOf(value), .. ofParents.Select(condition => condition.Node).OfType<JsonObject>()];
        if (all.Length == 0) return (Health.Unknown, "It reports no conditions, so Hive does not know its state.");
        bool isWell = !all.Any(Fails) && all.Any(one => Good.Contains(Text(one, "type")));
        return (isWell ? Health.Healthy : Health.Unknown, $"Its conditions: {Words.List(all.Select(Show))}.");
    }

    private static IEnumerable<Trouble> Among(ClusterView cluster, IEnumerable<HiveObject> objects)
    {
        foreach (HiveObject value in cluster.Each(objects).Where(one => one.Metadata.DeletionTimestamp is null))
        {
            JsonObject[] failing = [.. ConditionsOf(value).Where(Fails)];
            if (failing.Length == 0) continue;
            JsonObject first = failing.FirstOrDefault(one => Text(one, "message").Length > 0) ?? failing[0];
            Time? since = Time.TryParse(Text(first, "lastTransitionTime"), out Time time) ? time : value.Metadata.CreationTimestamp;
            bool isBusy = Text(first, "status") == ConditionStatus.Unknown;
            if (!cluster.HasLasted(since, isBusy ? DiagnosisLimits.LongGrace : DiagnosisLimits.Grace)) continue;
            string cause = string.Join(": ", new[] { Text(first, "reason"), Text(first, "message") }.Where(part => part.Length > 0));
            yield return new Trouble(cluster.NameOf(value), $"{Show(first)} for {Words.Span(cluster.Age(since))}",
                new Finding("condition", cause.Length > 0 ? Words.Quote(cause) : "its controller gives no reason",
                    "Read the log of its controller.")
                {
                    PublicCause = "its controller reports a failure",
                    Would = $"report {Show(first)}",
                    Evidence = [.. failing.Where(one => one != first).Take(DiagnosisLimits.Names)
                        .Select(one => Words.Quote($"{Show(one)} {Text(one, "message")}"))],
                    Blame = past =>
                        past.Newest(past.Changes(past.Trouble.Subject, change => Fields.Touches(change, ".spec")).FirstOrDefault(
                        one => Time.From(one.Entry.Time) <= since && since - Time.From(one.Entry.Time) <= DiagnosisLimits.Grace)),
                });
        }
    }

    private static JsonObject[] ConditionsOf(HiveObject value)
    {
        JsonNode? status = value is CustomObject custom ? custom["status"] : HiveJson.ToNode(value)["status"];
        return [.. ((status as JsonObject)?["conditions"] as JsonArray ?? []).OfType<JsonObject>()];
    }

    private static bool Fails(JsonObject condition) =>
        (Text(condition, "status") == ConditionStatus.True ? Bad : Good).Contains(Text(condition, "type"));

    private static string Show(JsonObject condition) => Words.Quote($"{Text(condition, "type")}={Text(condition, "status")}");

    private static string Text(JsonObject condition, string field) => Fields.Text(condition[field]) ?? "";
}
