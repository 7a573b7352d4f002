using System.Globalization;
using System.Text.Json.Nodes;

namespace Hive.Timeline;

/// <summary>A StatefulSet creates a missing claim again, without its data. So an undo must restore its claims first.</summary>
public static class StatefulClaims
{
    /// <summary>A number of replicas that no cluster can run must not keep the undo busy.</summary>
    private const int MostReplicas = 100_000;

    /// <summary>The names of the claims that the pods of a StatefulSet use. None for other objects.</summary>
    public static IEnumerable<string> Of(JsonObject value)
    {
        if ((string?)value["kind"] != "StatefulSet" || value["spec"] is not JsonObject spec) return [];
        long first = (int?)spec["ordinals"]?["start"] ?? 0;
        string? name = (string?)value["metadata"]?["name"];
        int replicas = Math.Min((int?)spec["replicas"] ?? 1, MostReplicas);
        return (spec["volumeClaimTemplates"] as JsonArray ?? []).SelectMany(template => Enumerable.Range(0, replicas).Select(
            at => string.Create(CultureInfo.InvariantCulture, $"{template?["metadata"]?["name"]}-{name}-{first + at}")));
    }
}
