using System.Globalization;
using System.Text;

namespace Hive.Images.Layers;

/// <summary>Converts the access control lists that <c>tar --acls</c> writes as text to the attributes in which Linux keeps them.</summary>
internal static class AccessLists
{
    public const string AttributePrefix = "system.posix_acl_";

    private const string RecordPrefix = "SCHILY.acl.";
    private const uint Version = 2, NoId = uint.MaxValue;

    /// <summary>The kernel demands this order.</summary>
    private enum Tag : ushort
    {
        Owner = 1,
        User = 2,
        OwningGroup = 4,
        Group = 8,
        Mask = 16,
        Others = 32,
    }

    /// <summary>The lists of an extended header that it does not also have as attributes.</summary>
    /// <exception cref="ImageException">A list cannot be applied.</exception>
    public static IEnumerable<(string Name, byte[] Value)> Of(string file, Dictionary<string, byte[]> records)
    {
        foreach ((string key, byte[] text) in records)
        {
            if (!key.StartsWith(RecordPrefix, StringComparison.Ordinal) || text.Length == 0) continue;
            string kind = key[RecordPrefix.Length..], name = AttributePrefix + kind;
            if (kind is not ("access" or "default")) throw Refusal(file, $"is of the kind {kind}");
            if (!records.ContainsKey(TarItems.AttributePrefix + name)) yield return (name, Encode(file, Encoding.UTF8.GetString(text)));
        }
    }

    private static byte[] Encode(string file, string text)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        IEnumerable<string> entries = text.Split('\n', ',').Select(line => line.Split('#')[0].Trim()).Where(entry => entry.Length > 0);
        foreach ((Tag tag, uint id, int rights) in entries.Select(entry => Parse(file, entry)).Order())
        {
            writer.Write((ushort)tag);
            writer.Write((ushort)rights);
            writer.Write(id);
        }
        return bytes.ToArray();
    }

    /// <summary>Reads <c>user:1000:rw-</c>, or <c>user:name:rw-:1000</c> as star and bsdtar write it.</summary>
    private static (Tag Tag, uint Id, int Rights) Parse(string file, string entry)
    {
        if (entry.Split(':') is not [var kind, var who, ['r' or '-', 'w' or '-', 'x' or '-'] letters, .. var number])
        {
            throw Refusal(file, $"has the malformed entry {entry}");
        }
        Tag tag = (kind, who) switch
        {
            ("user", "") => Tag.Owner,
            ("user", _) => Tag.User,
            ("group", "") => Tag.OwningGroup,
            ("group", _) => Tag.Group,
            ("mask", "") => Tag.Mask,
            ("other", "") => Tag.Others,
            _ => throw Refusal(file, $"has the unknown entry {entry}"),
        };
        int rights = letters.Aggregate(0, (bits, letter) => (bits << 1) | (letter == '-' ? 0 : 1));
        if (who.Length == 0) return (tag, NoId, rights);
        // The name may have another number on this machine, and yet another in the container.
        return uint.TryParse(number.FirstOrDefault(who), NumberStyles.None, CultureInfo.InvariantCulture, out uint id)
            ? (tag, id, rights)
            : throw Refusal(file, $"names the {kind} {who} without a number");
    }

    private static ImageException Refusal(string file, string fault) =>
        new($"the access control list of {file} {fault}; make the archive with tar --xattrs --xattrs-include='*' instead of --acls");
}
