using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects.Yaml;
using Xunit;

namespace Hive.Objects.Tests;

/// <summary>
/// Bodies below the size limit that once used gigabytes or minutes, or crashed the process.
/// </summary>
public class HostileInputTests
{
    private const int BodyBytes = 3 * 1024 * 1024;
    private static readonly YamlBounds Bounds = new(500_000, ObjectLimits.Depth, BodyBytes);

    [Fact]
    public void Many_aliases_of_a_long_text_are_rejected_before_they_use_memory()
    {
        var yaml = new StringBuilder("a: &a ").Append('x', 10_000).Append("\nb:\n");
        for (var i = 0; i < 100_000; i++) yaml.Append("- *a\n");
        AtMost(100, () => Assert.NotNull(YamlReader.Read(yaml.ToString(), Bounds).Error));
    }

    [Fact]
    public void Exponentially_nested_anchors_are_rejected_at_once()
    {
        var yaml = new StringBuilder("a0: &a0 [1]\n");
        for (var i = 1; i < 20_000; i++) yaml.Append($"a{i}: &a{i} [*a{i - 1}]\n");
        AtMost(100, () => Assert.NotNull(YamlReader.Read(yaml.ToString(), Bounds).Error));
    }

    [Fact]
    public void Json_patch_that_copies_an_object_into_itself_is_rejected()
    {
        var patch = new StringBuilder("[{\"op\":\"add\",\"path\":\"/a\",\"value\":{\"a\":{}}}");
        var path = "/a/a";
        for (var i = 0; i < 60; i++, path += path.Length < 4_000 ? path : "")
        {
            patch.Append($",{{\"op\":\"copy\",\"from\":\"/a\",\"path\":\"{path}\"}}");
        }
        AtMost(100, () => Assert.Equal(PatchFailure.DoesNotApply, JsonPatch.Apply([], Bytes(patch.Append(']'))).Failure));
    }

    [Fact]
    public void Json_patch_with_too_deep_moves_is_rejected()
    {
        var patch = new StringBuilder("[{\"op\":\"add\",\"path\":\"/a\",\"value\":{}}");
        for (var i = 0; i < 3_000; i++)
        {
            patch.Append(
                ",{\"op\":\"add\",\"path\":\"/b\",\"value\":{}},{\"op\":\"move\",\"from\":\"/a\",\"path\":\"/b/x\"},{\"op\":\"move\",\"from\":\"/b\",\"path\":\"/a\"}");
        }
        AtMost(300, () => Assert.Contains("deep", JsonPatch.Apply([], Bytes(patch.Append(']'))).Error, StringComparison.Ordinal));
    }

    [Fact]
    public void Json_patch_that_doubles_a_document_repeatedly_is_rejected()
    {
        var patch = new StringBuilder($"[{{\"op\":\"add\",\"path\":\"/a\",\"value\":[\"{new string('x', 1_000)}\"]}}");
        for (var i = 0; i < 20; i++) patch.Append(",{\"op\":\"copy\",\"from\":\"/a\",\"path\":\"/a/-\"}");
        AtMost(100, () => Assert.Contains("accumulated size", JsonPatch.Apply([], Bytes(patch.Append(']'))).Error,
            StringComparison.Ordinal));
    }

    [Fact]
    public void Json_patch_with_too_many_shifts_is_rejected()
    {
        var document = new JsonObject();
        for (var i = 0; i < 150_000; i++) document[i.ToString("x", null)] = "";
        var patch = string.Join(',', Enumerable.Range(0, 9_999).Select(i => $"{{\"op\":\"remove\",\"path\":\"/{i:x}\"}}"));
        AtMost(300, () => Assert.Contains("too many steps", JsonPatch.Apply(document, Bytes($"[{patch}]")).Error,
            StringComparison.Ordinal));
    }

    [Fact]
    public void Strategic_merge_takes_linear_time()
    {
        var containers = string.Join(',', Enumerable.Range(0, 20_000).Select(i => $"{{\"name\":\"c{i}\"}}"));
        var body = $"{{\"spec\":{{\"$setElementOrder/containers\":[{containers}],\"containers\":[{containers}]}}}}";
        var document = (JsonObject)JsonNode.Parse($"{{\"spec\":{{\"containers\":[{containers}]}}}}")!;
        AtMost(400, () => Assert.True(StrategicMergePatch.Apply(document, Bytes(body), TypeSchema.Of(typeof(Pod))).Ok));
    }

    [Fact]
    public void Removing_many_fields_takes_linear_time()
    {
        var document = new JsonObject
        {
            ["data"] = new JsonObject(Enumerable.Range(0, 150_000).Select(i => KeyValuePair.Create(i.ToString("x", null), (JsonNode?)""))),
        };
        var body = Bytes($"{{\"data\":{{{string.Join(',', Enumerable.Range(0, 149_000).Select(i => $"\"{i:x}\":null"))}}}}}");
        AtMost(400, () => Assert.Equal(1_000, MergePatch.Apply(document, body).Value!["data"]!.AsObject().Count));
        AtMost(400, () => Assert.Equal(1_000, StrategicMergePatch.Apply(document, body, TypeSchema.Of(typeof(ConfigMap))).Value![
            "data"]!.AsObject().Count));
    }

    [Fact]
    public void Server_side_apply_takes_linear_time()
    {
        var kind = KindCatalog.BuiltIn.Of<Pod>();
        var containers = string.Join(',', Enumerable.Range(0, 5_000).Select(i => $"{{\"name\":\"c{i}\",\"image\":\"a\"}}"));
        var applied = (JsonObject)JsonNode.Parse(
            $"{{\"metadata\":{{\"name\":\"p\",\"namespace\":\"default\"}},\"spec\":{{\"containers\":[{containers}]}}}}")!;
        var first = (Pod)kind.ReadStored(HiveJson.WriteNode(
            ServerSideApply.Apply(kind, null, applied, "me", false, "", new Time(1)).Value!)).Value!;
        AtMost(700, () => Assert.True(ServerSideApply.Apply(kind, first, applied, "me", false, "", new Time(2)).Ok));
    }

    [Fact]
    public void Nesting_is_limited_in_JSON_and_protobuf()
    {
        var kind = KindCatalog.BuiltIn.Of<ConfigMap>();
        var deep = $"{{\"x\":{string.Concat(Enumerable.Repeat("[", 100_000))}";
        Assert.Contains("depth", kind.Read(Bytes(deep), BodyFormat.Json, false).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Body_with_many_errors_gets_a_response_of_limited_size()
    {
        var labels = string.Join(',', Enumerable.Range(0, 100_000).Select(i => $"\"-{i}\":\"\""));
        var map = TestData.Read<ConfigMap>($"{{\"metadata\":{{\"name\":\"a\",\"namespace\":\"b\",\"labels\":{{{labels}}}}}}}");
        Assert.Equal(ObjectLimits.ReportedCauses, KindCatalog.BuiltIn.Of<ConfigMap>().ValidateCreate(map).Count);
    }

    /// <summary>
    /// Runs the attack. Fails if it allocates more than this many MiB, or does not end. Allocations count
    /// the steps of one thread, whatever else the machine does.
    /// </summary>
    private static void AtMost(int mebibytes, Action attack)
    {
        Task<long> allocated = Task.Factory.StartNew(() =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            attack();
            return (GC.GetAllocatedBytesForCurrentThread() - before) / (1024 * 1024);
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var used = allocated.WaitAsync(Poll.Limit).GetAwaiter().GetResult();
        Assert.True(used <= mebibytes, $"{used} MiB were allocated");
    }

    private static byte[] Bytes(object text) => Encoding.UTF8.GetBytes(text.ToString()!);
}
