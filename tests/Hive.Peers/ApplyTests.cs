using System.Text;
using System.Text.Json.Nodes;
using FsCheck.Fluent;
using Hive.Objects.Yaml;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers;

/// <summary><c>hive apply</c> and <c>kubectl apply</c> get the same generated files, each for a namespace of its own.</summary>
[Collection(nameof(Servers))]
public sealed class ApplyTests(Servers servers)
{
    [Theory]
    [InlineData("Deployment", "utf-8", "\n")]
    [InlineData("CronJob", "utf-16", "\r\n")]
    [InlineData("Service", "utf-16BE", "\n")]
    [InlineData("ConfigMap", "utf-8", "\r\n")]
    [InlineData("ServiceAccount", "utf-8", "\n")]
    [InlineData("PodDisruptionBudget", "utf-8", "\n")]
    [InlineData("Widget", "utf-8", "\n")]
    public async Task Both_store_the_same_objects(string kind, string encoding, string lineEnd)
    {
        string ours = await servers.NewNamespaceAsync($"{kind.ToLowerInvariant()}-by-hive");
        string theirs = await servers.NewNamespaceAsync($"{kind.ToLowerInvariant()}-by-kubectl");
        Edit[] valid = await Edits.ValidAsync(servers, Seeds.Of(kind, "a"), ours);
        Edit[][][] histories = Gen.Elements(valid).ArrayOf(6)
            .SelectMany(few => Gen.Shuffle(few).SelectMany(all => Gen.Choose(0, 5).Select(count => all[..count])).ArrayOf(3))
                .Take(Seeds.Cases / 2);
        var differences = new Differences();
        string file = Path.Combine(servers.Cluster.Folder, "applied.yaml");
        for (int round = 0; round < 3; round++)
        {
            IEnumerable<string> documents =
                histories.Select((steps, at) => YamlWriter.Write(Edit.Apply(Seeds.Of(kind, $"a{at}"), steps[round])));
            // These encodings begin with a byte order mark.
            await File.WriteAllTextAsync(file, string.Join("---\n", documents).ReplaceLineEndings(lineEnd), Encoding.GetEncoding(encoding));
            ToolResult[] runs = await Task.WhenAll(servers.Cluster.HiveAsync("apply", "-f", file, "-n", ours),
                servers.Cluster.KubectlOfAsync(Servers.Program("kubectl"), null, "apply", "-f", file, "-n", theirs, "--field-manager",
                    "hive-apply"));
            Dictionary<string, JsonNode> made = await ListAsync(kind, ours), original = await ListAsync(kind, theirs);
            Assert.True(original.Count > histories.Length / 2, runs[1].All);
            Assert.Equal(original.Keys, made.Keys);
            foreach (var (at, steps) in histories.Index().Where(history => made.ContainsKey($"a{history.Index}")))
            {
                differences.Compare(string.Join("\n  ", steps[..(round + 1)].Select(edits => "apply " + string.Join<Edit>("; ", edits))),
                    original[$"a{at}"], made[$"a{at}"]);
            }
            differences.MustBeNone();
        }
    }

    private async Task<Dictionary<string, JsonNode>> ListAsync(string kind, string space) =>
        (await servers.Hive.GetAsync(servers.ResourceOf(Seeds.Of(kind, "")).CollectionPath(space), default)).Body!["items"]!.AsArray()
        .ToDictionary(item => $"{item!["metadata"]!["name"]}", item => item!);
}
