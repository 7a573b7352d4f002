using System.Text.Json.Nodes;

namespace Hive.TestKit;

/// <summary>Waits for the diagnoses that <c>hive why</c> prints.</summary>
public static class DiagnosisWaits
{
    private const string Why = "/hive/v1/why";

    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits for a diagnosis of a rule whose JSON contains a text, and returns it.</summary>
    public static async Task<JsonNode> UntilDiagnosedAsync(this TestCluster cluster, string rule, string text = "")
    {
        JsonNode? Find(JsonNode why) => OfRule(why, rule).FirstOrDefault(one => $"{one}".Contains(text, StringComparison.Ordinal));

        JsonNode report = await cluster.Client.UntilAsync(Why, why => Find(why) is not null, $"{rule}: {text}", rest: Rest);
        return Find(report)!;
    }

    /// <summary>Waits like <see cref="UntilDiagnosedAsync"/>, and returns the remedy.</summary>
    public static async Task<string> UntilAdvisedAsync(this TestCluster cluster, string rule, string text = "") =>
        $"{(await cluster.UntilDiagnosedAsync(rule, text))["remedy"]}";

    /// <summary>Waits until no diagnosis has a rule that begins with this text.</summary>
    public static Task UntilMendedAsync(this TestCluster cluster, string rule) =>
        cluster.Client.UntilAsync(Why, why => !OfRule(why, rule).Any(), $"{rule} has ended", rest: Rest);

    private static IEnumerable<JsonNode> OfRule(JsonNode why, string rule) =>
        why["diagnoses"]!.AsArray().OfType<JsonNode>().Where(one => $"{one["rule"]}".StartsWith(rule, StringComparison.Ordinal));
}
