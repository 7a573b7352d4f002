using System.Globalization;

namespace Hive.Images.Layers;

/// <summary>The content of an extended tar header: records of the form <c>LENGTH KEY=VALUE\n</c>.</summary>
internal static class PaxRecords
{
    /// <summary>Makes the name of an attribute fit for a key, which ends at the first equals sign. GNU tar reads these codes.</summary>
    public static string Escape(string name) => name.Replace("%25", "%2525", StringComparison.Ordinal)
        .Replace("%3D", "%253D", StringComparison.Ordinal).Replace("=", "%3D", StringComparison.Ordinal);

    public static string Unescape(string key) =>
        key.Replace("%3D", "=", StringComparison.Ordinal).Replace("%25", "%", StringComparison.Ordinal);

    /// <summary>Values stay bytes. They may contain anything, also line breaks.</summary>
    public static Dictionary<string, byte[]> Parse(ReadOnlySpan<byte> content)
    {
        var records = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        while (!content.IsEmpty)
        {
            int space = content.IndexOf((byte)' ');
            if (space < 0 || !int.TryParse(content[..space], NumberStyles.None, CultureInfo.InvariantCulture, out int length)
                || length < space + 2 || length > content.Length || content[length - 1] != '\n')
            {
                throw TarItems.Malformed("a record of an extended header has a wrong length");
            }
            ReadOnlySpan<byte> record = content[(space + 1)..(length - 1)];
            int equals = record.IndexOf((byte)'=');
            if (equals <= 0) throw TarItems.Malformed("a record of an extended header has no key");
            records[TarItems.NameOf(record[..equals])] = record[(equals + 1)..].ToArray();
            content = content[length..];
        }
        return records;
    }
}
