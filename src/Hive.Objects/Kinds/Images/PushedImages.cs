using System.Security.Cryptography;
using System.Text;

namespace Hive.Objects;

/// <summary>Relates the names of images to their <see cref="PushedImage"/> records.</summary>
public static class PushedImages
{
    private const string DigestPrefix = "sha256:";
    private const int ReadableLength = 40, HashBytes = 6, VersionLength = 12;
    private const long DaySeconds = 24 * 3600;

    /// <summary>The name of an image's record, which is the same for all its spellings. Returns null for an invalid image name.</summary>
    public static string? RecordName(string image)
    {
        if (!ImageReference.TryParse(image, out ImageReference reference)) return null;
        string full = reference.FullName;
        string lastPart = full[(full.LastIndexOf('/') + 1)..].ToLowerInvariant();
        string readable = string.Concat(lastPart.Take(ReadableLength).Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'));
        byte[] hash = SHA256.HashData(Encoding.ASCII.GetBytes(full));
        return $"{readable}-{Convert.ToHexStringLower(hash.AsSpan(0, HashBytes))}".TrimStart('-');
    }

    /// <summary>The record names of the images that a pod or a workload's template has. The records need not exist.</summary>
    public static IEnumerable<string> NamedBy(HiveObject holder)
    {
        if (PodSpecs.Of(holder) is not { } pod) return [];
        return PodSpecs.ImagesOf(pod).Select(RecordName).OfType<string>();
    }

    public static bool IsDigest(string text) => text.Length == DigestPrefix.Length + 64
        && text.StartsWith(DigestPrefix, StringComparison.Ordinal)
        && text.Skip(DigestPrefix.Length).All(char.IsAsciiHexDigitLower);

    /// <summary>The shortened digests, for tables.</summary>
    public static string VersionOf(PushedImage record) => string.Join(',', record.Spec.Digests
        .Where(pair => IsDigest(pair.Value))
        .Select(pair => $"{pair.Key}={pair.Value.AsSpan(DigestPrefix.Length, VersionLength)}"));

    /// <summary>How long an unused version is kept: as far as an undo reaches, and at least a day.</summary>
    public static long KeptSeconds(ClusterSettings settings) => Math.Max(DaySeconds, settings.Get(SettingTable.KeepTimeline));
}
