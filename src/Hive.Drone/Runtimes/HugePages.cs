using System.Collections.Immutable;
using System.Globalization;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Huge pages: what the machine has reserved, and what pods make of them. Kubernetes names them by the size of a page, as in
/// <c>hugepages-2Mi</c>.
/// </summary>
internal static class HugePages
{
    public const string Prefix = "hugepages-";
    private const string Folder = "/sys/kernel/mm/hugepages";

    /// <summary>Sizes of pages that the kernel knows, with the bytes that are reserved in them.</summary>
    public static IReadOnlyList<(string Resource, long Bytes)> OfMachine()
    {
        if (!Directory.Exists(Folder)) return [];
        var found = new List<(string, long)>();
        foreach (string size in Directory.EnumerateDirectories(Folder).Order(StringComparer.Ordinal))
        {
            string digits = new([.. Path.GetFileName(size).Where(char.IsAsciiDigit)]);
            if (!long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long kibibytes)) continue;
            string reserved = SystemFile.ReadText(Path.Combine(size, "nr_hugepages")).Trim();
            if (!long.TryParse(reserved, NumberStyles.None, CultureInfo.InvariantCulture,
                out long pages))
            {
                continue;
            }
            found.Add((Prefix + Quantity.FromBytes(kibibytes << 10), pages * kibibytes << 10));
        }
        return found;
    }

    public static ImmutableArray<(long PageBytes, long Limit)> LimitsOf(OrdinalMap<Quantity> limits) =>
        [.. limits.Where(l => l.Key.StartsWith(Prefix,
            StringComparison.Ordinal) && PageBytes(l.Key) > 0).Select(l => (PageBytes(l.Key), l.Value.Value))];

    /// <summary>Mounts a volume whose files lie in huge pages. Null when it did, or why it cannot.</summary>
    /// <param name="medium"><c>HugePages</c>, or with a size as <c>HugePages-2Mi</c>.</param>
    public static string? TryMount(string path, string medium, Quantity? limit, Pod pod)
    {
        string[] sizes = [.. PodResources.Requests(pod.Spec).Keys.Where(r => r.StartsWith(Prefix, StringComparison.Ordinal))];
        string wanted = medium.Length > StorageMedium.HugePages.Length ? Prefix + medium[(StorageMedium.HugePages.Length + 1)..]
            : sizes.Length == 1 ? sizes[0] : "";
        if (wanted.Length == 0)
        {
            return sizes.Length == 0
                ? "hugePages storage requested, but there is no resource request for huge pages."
                : "medium HugePages can be used only if the pod requests huge pages of one size";
        }
        if (!sizes.Contains(wanted)) return $"medium {medium} requires a resource request for {wanted}";
        string options = string.Create(CultureInfo.InvariantCulture, $"pagesize={PageBytes(wanted)}");
        if (limit is { IsZero: false } most) options += string.Create(CultureInfo.InvariantCulture, $",size={most.Value}");
        return Mounts.TryMountHugePages(path, options, out string problem) ? null : $"huge pages cannot be mounted: {problem}";
    }

    /// <summary>0 for what is no size.</summary>
    private static long PageBytes(string resource) => Quantity.TryParse(resource[Prefix.Length..], out Quantity size) ? size.Value : 0;
}
