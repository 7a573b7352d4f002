using System.Globalization;
using System.Text.Json.Nodes;

namespace Hive.Timeline;

/// <summary>
/// The claims of a StatefulSet, as an undo must know them. The set creates a missing claim again without its data, and it may delete
/// claims when it shrinks. Other objects have no such claims.
/// </summary>
public static class StatefulClaims
{
    /// <param name="orIdle">Whether the claims of the ordinals that do not run count too.</param>
    public static bool Uses(JsonObject set, string claim, bool orIdle) => OrdinalOf(set, claim) is { } at && (orIdle || Runs(set, at));

    public static bool DeletesWhenScaled(JsonObject set) =>
        IsSet(set) && $"{set["spec"]?["persistentVolumeClaimRetentionPolicy"]?["whenScaled"]}" == "Delete";

    /// <summary>True if an ordinal runs now, and not afterwards.</summary>
    public static bool Shrinks(JsonObject now, JsonObject next) =>
        Replicas(now) > 0 && !(Runs(next, First(now)) && Runs(next, First(now) + Replicas(now) - 1));

    /// <summary>True if the set deletes the claim after it has got its next spec.</summary>
    /// <param name="now">Null if the set is created.</param>
    /// <param name="hasPod">Tells whether a pod with this name exists.</param>
    public static bool Drops(JsonObject? now, JsonObject next, string claim, Func<string, bool> hasPod)
    {
        if (!DeletesWhenScaled(next) || OrdinalOf(next, claim) is not { } at || Runs(next, at)) return false;
        return (now is not null && Runs(now, at))
            || hasPod(string.Create(CultureInfo.InvariantCulture, $"{next["metadata"]?["name"]}-{at}"));
    }

    /// <summary>Why a change is refused that drops these claims.</summary>
    public static string Refusal(IEnumerable<string> claims) => $"with fewer replicas it deletes the claims {string.Join(", ", claims)}, "
        + "because whenScaled is Delete. Scale it down yourself first, with whenScaled: Retain to keep them";

    private static bool IsSet(JsonObject value) => $"{value["kind"]}" == "StatefulSet" && $"{value["apiVersion"]}" == "apps/v1";

    private static long First(JsonObject set) => Number(set["spec"]?["ordinals"]?["start"]?.ToString()) ?? 0;

    private static long Replicas(JsonObject set) => Number(set["spec"]?["replicas"]?.ToString()) ?? 1;

    private static bool Runs(JsonObject set, long ordinal) => ordinal >= First(set) && ordinal < First(set) + Replicas(set);

    private static long? Number(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static long? OrdinalOf(JsonObject set, string claim)
    {
        if (!IsSet(set)) return null;
        string prefix = claim[..(claim.LastIndexOf('-') + 1)];
        bool isOwn = (set["spec"]?["volumeClaimTemplates"] as JsonArray ?? [])
            .Any(template => prefix == $"{template?["metadata"]?["name"]}-{set["metadata"]?["name"]}-");
        return isOwn ? Number(claim[prefix.Length..]) : null;
    }
}
