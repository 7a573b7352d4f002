using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.Timeline;

namespace Hive.Terminal;

/// <summary>
/// Prints differences: one line for each key (<c>+</c> added, <c>-</c> removed, <c>~</c> changed),
/// followed by the new and old content. For JSON, only the fields that differ.
/// </summary>
internal static class DifferenceText
{
    public static void Write(TextWriter output, KeyChange change)
    {
        string key = ValueText.Of(change.Key);
        switch (change)
        {
            case { Before: null, After: { } added }:
                output.WriteLine($"+ {key}");
                WriteLines(output, '+', ValueText.Of(added.Value));
                break;
            case { Before: { } removed, After: null }:
                output.WriteLine($"- {key}");
                WriteLines(output, '-', ValueText.Of(removed.Value));
                break;
            case { Before: { } before, After: { } after }:
                output.WriteLine($"~ {key}");
                if (before.Lease != after.Lease) output.WriteLine($"    lease: {before.Lease:x} -> {after.Lease:x}");
                if (ValueText.Json(before.Value) is { } old && ValueText.Json(after.Value) is { } now)
                {
                    WriteFields(output, FieldChanges.Between(old, now));
                }
                else if (!before.Value.AsSpan().SequenceEqual(after.Value))
                {
                    WriteLines(output, '-', ValueText.Of(before.Value));
                    WriteLines(output, '+', ValueText.Of(after.Value));
                }
                break;
        }
    }

    public static JsonObject Json(KeyChange change)
    {
        var item = new JsonObject { ["change"] = change.Before is null ? "added" : change.After is null ? "removed" : "changed" };
        ValueText.Put(item, "key", change.Key);
        if (change.Before is { } before) item["before"] = Pair(before);
        if (change.After is { } after) item["after"] = Pair(after);
        return item;
    }

    /// <summary>Prints one line for each field, and the changed lines of a text.</summary>
    public static void WriteFields(TextWriter output, IEnumerable<FieldChange> changes)
    {
        foreach (string line in Lines(changes)) output.WriteLine(line);
    }

    public static IEnumerable<string> Lines(IEnumerable<FieldChange> changes) => changes.SelectMany(
        change => change.Lines().Select(line => $"      {line}").Prepend(change.IsText ? $"    {change.Path}:" : $"    {change}"));

    private static void WriteLines(TextWriter output, char sign, string text)
    {
        foreach (string line in text.Split('\n')) output.WriteLine($"  {sign} {line}");
    }

    internal static JsonObject Pair(EtcdPair pair) => new()
    {
        ["key"] = ValueText.Lossless(pair.Key),
        ["value"] = ValueText.Lossless(pair.Value),
        ["createRevision"] = pair.CreateRevision,
        ["modRevision"] = pair.ModRevision,
        ["version"] = pair.Version,
        ["lease"] = pair.Lease,
    };
}
