using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Hive.Objects;
using Hive.Primitives;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>What the API server accepts, all of Hive can read. The default depth of .NET is too small for that.</summary>
public sealed partial class JsonDepthTests
{
    [Fact]
    public void No_source_file_uses_the_default_depth()
    {
        string[] uses = [.. Directory.EnumerateFiles(Path.Combine(Tool.Repository, "src"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => UsesOfDefault(File.ReadAllText(file)).Select(use => $"{file}: {use}"))];
        Assert.True(uses.Length == 0, $"Use DeepJson, or set MaxDepth:\n{string.Join('\n', uses)}");
    }

    [Theory]
    [InlineData("JsonNode.Parse(Read(a, b));", 1)]
    [InlineData("JsonDocument.ParseAsync(a, cancellationToken: b);", 1)]
    [InlineData("JsonNode.Parse(a, null, new() { AllowTrailingCommas = true });", 1)]
    [InlineData("var reader = new Utf8JsonReader(a);", 1)]
    [InlineData("JsonSerializerOptions Plain = new() { WriteIndented = true };", 1)]
    [InlineData("JsonDocumentOptions Strict = new() { MaxDepth = 9 }; JsonNode.Parse(a, null, Strict);", 0)]
    public void Use_of_the_default_depth_is_found(string source, int count) => Assert.Equal(count, UsesOfDefault(source).Count());

    [Fact]
    public void Serializer_that_carries_free_JSON_has_the_depth()
    {
        JsonSerializerContext[] carriers = [.. Directory.EnumerateDirectories(Path.Combine(Tool.Repository, "src"))
            .SelectMany(project => Assembly.Load(Path.GetFileName(project)).GetTypes())
            .Where(type => type.IsSubclassOf(typeof(JsonSerializerContext)))
            .Select(type => (JsonSerializerContext)type.GetProperty("Default")!.GetValue(null)!)
            .Where(context => new[] { typeof(JsonElement), typeof(JsonNode), typeof(JsonObject), typeof(JsonArray) }
                .Any(free => context.GetTypeInfo(free) is not null))];
        Assert.NotEmpty(carriers);
        Assert.Empty(carriers.Where(context => context.Options.MaxDepth != DeepJson.Depth).Select(context => context.GetType().Name));
    }

    [Theory]
    [InlineData("spec", ObjectLimits.Depth, true)]
    [InlineData("spec", ObjectLimits.Depth + 1, false)]
    [InlineData("metadata", ObjectLimits.MetadataDepth, true)]
    [InlineData("metadata", ObjectLimits.MetadataDepth + 1, false)]
    public void Only_metadata_may_be_deeper_than_an_object(string field, int depth, bool isAccepted)
    {
        string json = $"{{\"{field}\":{{\"a\":{new string('[', depth - 2)}{new string(']', depth - 2)}}}}}";
        Assert.Equal(isAccepted, KindOf<Pod>.Definition.Read(System.Text.Encoding.UTF8.GetBytes(json), BodyFormat.Json, strict: false).Ok);
    }

    [Fact]
    public async Task Commands_handle_the_deepest_objects()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 0);
        await cluster.ApplyAsync("default", """
            {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: wells.example.com}, spec: {
              group: example.com, scope: Namespaced, names: {kind: Well, plural: wells}, versions: [{name: v1, served: true,
              storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}
            """);
        (await cluster.KubectlAsync("wait", "--for=condition=Established", "crd/wells.example.com", "--timeout=100s")).Must();
        await cluster.ApplyAsync("default", Well("water"));
        string then = (await cluster.KubectlAsync("get", "well/deep", "-o=jsonpath={.metadata.resourceVersion}")).Must().Output;
        await cluster.ApplyAsync("default", Well("sand"));

        await ShowsAsync("sand", "get", "wells", "-o", "json");
        await ShowsAsync("sand", "history", "-A", "-o", "json");
        await ShowsAsync("sand", "export", "-n", "default");
        Assert.Contains("sand", (await cluster.HiveAsync("diff", "-A", "--from", then)).Output, StringComparison.Ordinal);
        (await cluster.HiveAsync("rollback", "namespace/default", "--to", then, "--yes")).Must();
        await ShowsAsync("water", "get", "wells", "-o", "yaml");

        async Task ShowsAsync(string text, params string[] command) =>
            Assert.Contains(text, (await cluster.HiveAsync(command)).Must().Output, StringComparison.Ordinal);
    }

    private static string Well(string bottom) => "{apiVersion: example.com/v1, kind: Well, metadata: {name: deep}, spec: "
        + string.Concat(Enumerable.Repeat("{a: ", ObjectLimits.Depth - 1)) + bottom + new string('}', ObjectLimits.Depth);

    /// <summary>A call passes options that are declared elsewhere, or names the depth. Each declaration names it.</summary>
    private static IEnumerable<string> UsesOfDefault(string source) =>
        Call().Matches(source).Where(call => !NamedOptions().IsMatch(call.Value)).Concat(Declaration().Matches(source))
            .Select(use => use.Value).Where(use => !use.Contains("MaxDepth", StringComparison.Ordinal));

    [GeneratedRegex(@"(Json(Node|Object|Array|Document|Element)\.Parse(Async)?|new Utf8JsonReader|Utf8JsonReader \w+ = new)"
        + @"\((?>[^()]+|(?<open>\()|(?<-open>\)))*(?(open)(?!))\)")]
    private static partial Regex Call();

    [GeneratedRegex(@", [A-Z][\w.]*\)$")]
    private static partial Regex NamedOptions();

    [GeneratedRegex(@"(new Json(Document|Reader|Serializer)Options|Json(Document|Reader|Serializer)Options \w+( \{ get; \})? =)[^;]*;")]
    private static partial Regex Declaration();
}
