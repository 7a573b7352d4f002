namespace Hive.Compose;

/// <summary>Lays an override file over its base, or a service over the one that it extends.</summary>
internal static class Merging
{
    /// <summary>The depth of a service's value, below the document and <c>services</c>.</summary>
    public const int ServiceDepth = 2;

    private static readonly string[] Sets =
        ["cap_add", "cap_drop", "dns", "dns_opt", "dns_search", "expose", "extra_hosts", "links", "profiles", "tmpfs"];

    /// <summary>Changes <paramref name="lower"/>. The result keeps the tags, because it may be merged again.</summary>
    public static Element Merge(Element? lower, Element upper, int depth = 0)
    {
        bool IsKey(params string[] keys) => depth > ServiceDepth && keys.Contains(upper.Key);

        if (lower is null || upper.Tag != MergeTag.None) return upper;
        if (upper.Mapping is null && IsKey("command", "entrypoint", "test")) return upper;
        if (upper.IsNull) return lower;
        if (lower.Sequence is not null) return Append(lower, upper);
        if (lower.Mapping is null || (IsKey("logging") && HasOtherDriver(lower, upper))) return upper;
        if (upper.Scalar is not null && depth > ServiceDepth + 1) return upper;

        // A variable without a value takes that of the shell, so it replaces the lower value.
        bool areVariables = IsKey("environment", "args");
        foreach (Element entry in upper.Entries)
        {
            // Docker Compose cannot reset a name within a list, and it makes a list of merged variables.
            if (entry.Tag == MergeTag.Reset && lower.WasList) continue;
            lower.Set(entry.Key, areVariables ? entry : Merge(lower[entry.Key], entry, depth + 1));
        }
        return lower with { WasList = lower.WasList || areVariables };
    }

    /// <summary>Drops what <c>!reset</c> names, and the items that a later one replaces.</summary>
    public static Element Finish(Element merged)
    {
        Element document = merged.Copy(one => one.Tag == MergeTag.Reset ? null : Settled(one));
        foreach (Element service in document.EntriesOf("services"))
        {
            foreach (string key in Sets) KeepLast(service, key, item => item.Text);
            foreach (Element network in service.EntriesOf("networks")) KeepLast(network, "aliases", item => item.Text);
            KeepLast(service, "volumes", mount => mount.Require("target").Text);
            KeepLast(service, "devices", TargetOf);
            KeepLast(service, "secrets", TargetOf);
            KeepLast(service, "configs", TargetOf);
            KeepLast(service, "env_file", file => file.Require("path").Text);
            KeepLast(service, "ports", IdentityOfPort);
        }
        return document;
    }

    /// <summary>An item that the lower list has in the same spelling is not added again.</summary>
    private static Element Append(Element lower, Element upper)
    {
        static string AsWritten(Element item) => item.Scalar ?? item.Spelling ?? $"{item.ToJson()}";

        HashSet<string> present = [.. lower.Items.Select(AsWritten)];
        return upper.NewList([.. lower.Items, .. upper.Items.Where(item => !present.Contains(AsWritten(item)))]);
    }

    /// <summary>The next file meets neither tags nor short forms.</summary>
    private static Element Settled(Element value) =>
        value with { Tag = MergeTag.None, Spelling = value.Mapping is null ? value.Spelling : null };

    private static bool HasOtherDriver(Element lower, Element upper) =>
        lower["driver"] is { } before && upper["driver"] is { } after && before.Text != after.Text;

    private static string TargetOf(Element mount) => mount["target"]?.Text ?? "/" + mount.Require("source").Text;

    private static string IdentityOfPort(Element port) => string.Join(' ',
        port["host_ip"]?.Text ?? "0.0.0.0", port["published"]?.Text, port.Require("target").Text, port.Require("protocol").Text);

    private static void KeepLast(Element owner, string key, Func<Element, string> identity) =>
        owner.Change(key, list => list.NewList(list.Items.GroupBy(identity).Select(same => same.Last())));
}
