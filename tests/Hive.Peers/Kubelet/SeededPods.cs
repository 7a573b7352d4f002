using System.Text.Json.Nodes;
using FsCheck;
using FsCheck.Fluent;
using Hive.EndToEnd.Kubelet;

namespace Hive.Peers.Kubelet;

/// <summary>Combines the entries of <c>traits.yaml</c> to pods.</summary>
internal static class SeededPods
{
    /// <summary>A greater count keeps the first pods, so their recorded answers stay valid.</summary>
    public static PodCase[] Of(int seed, int count)
    {
        var choices = PodCase.Read("traits.yaml").Select(list => Gen.Elements(list!.AsArray().OfType<JsonObject>()));
        Gen<JsonObject[]> traits = Gen.CollectToArray(choices);
        return [.. Enumerable.Range(0, count).Select(number =>
        {
            var random = new Rnd(((ulong)seed << 32) + (ulong)number);
            var entry = new JsonObject { ["name"] = $"seed-{seed}-{number}" };
            foreach (JsonObject trait in traits.Sample(1, random, size: 10)[0]) Merge(entry, trait);
            return new PodCase(entry);
        })];
    }

    private static void Merge(JsonObject target, JsonObject source)
    {
        foreach ((string key, JsonNode? value) in source)
        {
            switch (target[key])
            {
                case JsonObject fields:
                    Merge(fields, value!.AsObject());
                    break;
                case JsonArray items:
                    foreach (JsonNode? item in value!.AsArray()) items.Add(item!.DeepClone());
                    break;
                default:
                    target[key] = value!.DeepClone();
                    break;
            }
        }
    }
}
