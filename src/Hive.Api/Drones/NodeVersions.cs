using Hive.Objects;

namespace Hive.Api.Drones;

/// <summary>
/// The versions that <c>hive image push --node</c> has given to single nodes. They go before the version of the
/// node's architecture. An annotation of the record has them as <c>NODE=DIGEST</c>, with commas between them. Pure.
/// </summary>
internal static class NodeVersions
{
    public const string Annotation = "hive.io/node-versions";

    /// <summary>The digest that new containers of a node run. Returns null if the record has none for that node.</summary>
    public static string? Find(PushedImage record, string node, string architecture) =>
        Read(record).GetValueOrDefault(node) ?? record.Spec.Digests.Get(architecture);

    public static PushedImage With(PushedImage record, string node, string digest)
    {
        SortedDictionary<string, string> versions = Read(record);
        versions[node] = digest;
        return Write(record, versions);
    }

    public static PushedImage Without(PushedImage record, Func<string, bool> isChosenNode) =>
        Write(record, Read(record).Where(pair => !isChosenNode(pair.Key)));

    /// <summary>A user can edit the annotation, so this skips what is no digest.</summary>
    private static SortedDictionary<string, string> Read(PushedImage record)
    {
        var versions = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string pair in (record.Metadata.Annotations.Get(Annotation) ?? "").Split(','))
        {
            if (pair.Split('=') is [var node, var digest] && PushedImages.IsDigest(digest)) versions[node] = digest;
        }
        return versions;
    }

    private static PushedImage Write(PushedImage record, IEnumerable<KeyValuePair<string, string>> versions)
    {
        string text = string.Join(',', versions.Select(pair => $"{pair.Key}={pair.Value}"));
        StringMap others = record.Metadata.Annotations.Without(Annotation);
        return record with { Metadata = record.Metadata with { Annotations = text.Length == 0 ? others : others.With(Annotation, text) } };
    }
}
