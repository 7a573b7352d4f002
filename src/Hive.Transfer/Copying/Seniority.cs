using System.Text.Json.Nodes;

namespace Hive.Transfer.Copying;

/// <summary>
/// A path or a certificate's host goes to the oldest Ingress, and an address to the first load balancer
/// that asks. Copies get new ages, so they are created in an order in which no namespace gains what another one had. Pure.
/// </summary>
internal static class Seniority
{
    /// <summary>The time between two rounds. Ages count in whole seconds.</summary>
    public static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(1100);

    /// <summary>Gives each object a later round than the objects of other namespaces that had what it asks for.</summary>
    public static Dictionary<SavedObject, int> RoundsOf(IEnumerable<SavedObject> objects)
    {
        Dictionary<SavedObject, int> rounds = [];
        Dictionary<string, (string Namespace, int Round)> holders = [];
        foreach (SavedObject item in objects.OrderBy(WaitsForAddress)
            .ThenBy(item => $"{item.Metadata["creationTimestamp"]} {item}", StringComparer.Ordinal))
        {
            string[] wishes = [.. WishesOf(item).Where(wish => wish.Length > 0)];
            int round = wishes.Where(holders.ContainsKey).Select(wish => holders[wish])
                .Select(senior => senior.Round + (senior.Namespace == item.Namespace ? 0 : 1)).DefaultIfEmpty().Max();
            rounds[item] = round;
            foreach (string wish in wishes) holders.TryAdd(wish, (item.Namespace, round));
        }
        return rounds;
    }

    private static bool WaitsForAddress(SavedObject item) =>
        item.Type == "Service" && !(item.Json["status"]?["loadBalancer"]).Items("ingress").Any();

    private static IEnumerable<string> WishesOf(SavedObject item) => item.Type switch
    {
        "Ingress.networking.k8s.io" =>
        [
            .. item.Spec.Items("rules").SelectMany(
                rule => rule["http"].Items("paths").Select(path => $"path {rule["host"]}{path["path"]}".TrimEnd('/').ToLowerInvariant())),
            .. item.Spec.Items("tls").SelectMany(entry => entry["hosts"] as JsonArray ?? [null]).Select(host => $"host {host}"),
            item.Spec["defaultBackend"] is null ? "" : "default backend",
        ],
        "Service" => (item.Metadata["annotations"] as JsonObject ?? [])
            .Where(note => note.Key.EndsWith("/loadBalancerIPs", StringComparison.Ordinal))
            .SelectMany(note => $"{note.Value}".Split(',', StringSplitOptions.TrimEntries)).Append($"{item.Spec["loadBalancerIP"]}"),
        _ => [],
    };
}
