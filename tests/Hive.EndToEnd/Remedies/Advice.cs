using System.Text.Json.Nodes;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Remedies;

/// <summary>One diagnosis of <c>hive why</c>, from which a test takes the printed commands.</summary>
internal sealed record Advice(string Id, string Cause, string Remedy)
{
    public const string Route = "/hive/v1/why";

    /// <summary>Waits for a diagnosis whose cause or remedy has a text.</summary>
    /// <param name="ask">Returns the answer to a path, or null if no queen answers.</param>
    public static async Task<Advice> UntilToldAsync(Func<string, Task<JsonNode?>> ask, string text)
    {
        Advice? found = null;
        await Wait.UntilAsync(async () =>
        {
            Advice[] all = await ListAsync(ask) ?? [];
            found = all.FirstOrDefault(one => $"{one.Cause}. {one.Remedy}".Contains(text, StringComparison.Ordinal));
            return found is null ? $"`why` lacks \"{text}\":\n{string.Join<Advice>('\n', all)}" : null;
        }, CancellationToken.None);
        return found!;
    }

    public Task UntilEndedAsync(Func<string, Task<JsonNode?>> ask) => Wait.UntilAsync(async () =>
    {
        Advice[]? all = await ListAsync(ask);
        return all is null ? "`why` does not answer" : all.FirstOrDefault(one => one.Id == Id)?.ToString();
    }, CancellationToken.None);

    /// <summary>Returns the remedy's command that begins with these words, with a value for each placeholder.</summary>
    public string Command(string start, params (string Placeholder, string Value)[] values)
    {
        string[] parts = Remedy.Replace(": hive ", "`hive ", StringComparison.Ordinal).Split('`');
        string[] words = Assert.Single(parts, part => part.StartsWith(start, StringComparison.Ordinal)).Split(' ');
        foreach ((string placeholder, string value) in values)
        {
            Assert.Contains(placeholder, words);
            words[Array.IndexOf(words, placeholder)] = value;
        }
        return string.Join(' ', words);
    }

    private static async Task<Advice[]?> ListAsync(Func<string, Task<JsonNode?>> ask)
    {
        if (await ask(Route) is not { } report) return null;
        return [.. report["diagnoses"]!.AsArray().Select(one => new Advice($"{one!["id"]}", $"{one["cause"]}", $"{one["remedy"]}"))];
    }
}
