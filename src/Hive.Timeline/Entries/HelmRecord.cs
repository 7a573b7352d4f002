using System.Globalization;

namespace Hive.Timeline;

/// <summary>The names of the objects in which Helm records the revisions of a release.</summary>
public static class HelmRecord
{
    private const string Prefix = "sh.helm.release.v1.";

    /// <summary>The release and the revision in the name of a record. Null for any other object.</summary>
    public static (string Release, int Revision)? Of(ObjectName name)
    {
        bool isRecord = name is { Group: "", Resource: "secrets" or "configmaps" }
            && name.Name.StartsWith(Prefix, StringComparison.Ordinal);
        int end = name.Name.LastIndexOf(".v", StringComparison.Ordinal);
        if (!isRecord || end <= Prefix.Length) return null;
        bool hasNumber = int.TryParse(name.Name.AsSpan(end + 2), NumberStyles.None, CultureInfo.InvariantCulture, out int revision);
        return hasNumber ? (name.Name[Prefix.Length..end], revision) : null;
    }

    public static string NameOf(string release, long revision) => $"{Prefix}{release}.v{revision}";
}
