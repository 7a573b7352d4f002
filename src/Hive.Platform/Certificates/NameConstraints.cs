using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Hive.Platform.Certificates;

/// <summary>The names that an authority may sign (RFC 5280, 4.2.1.10). Only alternative names are constrained.</summary>
internal static class NameConstraints
{
    public const string Id = "2.5.29.30", NamesId = "2.5.29.17";
    private const int MostComparisons = 250_000;

    /// <summary>The tags of a GeneralName.</summary>
    private enum Form
    {
        Mail = 1,
        Dns = 2,
        Url = 6,
        Address = 7,
    }

    /// <summary>Says which name of the certificates below an authority it does not allow. Returns null if it allows all.</summary>
    public static string? Problem(X509Certificate2 authority, X509Certificate2[] below)
    {
        if (authority.Extensions[Id] is not { } extension) return null;
        AsnReader fields = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
        List<Name> permitted = ReadSubtrees(fields, 0), excluded = ReadSubtrees(fields, 1);
        fields.ThrowIfNotEmpty();
        Name[] all = [.. permitted, .. excluded], names = [.. below.SelectMany(NamesOf).Where(name => Enum.IsDefined(name.Form))];
        bool hasUnknown = extension.Critical && all.Any(constraint => !Enum.IsDefined(constraint.Form));
        if (all.Length == 0 || hasUnknown) return "has unsupported name constraints";
        if ((long)all.Length * names.Length > MostComparisons) return "has too many name constraints";
        foreach (Name name in names)
        {
            Name[] allowed = [.. permitted.Where(constraint => constraint.Form == name.Form)];
            Name[] refused = [.. excluded.Where(constraint => constraint.Form == name.Form)];
            if (name.Form == Form.Url && allowed.Length + refused.Length == 0) continue;
            bool isPermitted = allowed.Length == 0 || allowed.Any(name.IsWithin);
            if (!name.IsWellFormed || !isPermitted || refused.Any(name.Overlaps)) return $"may not sign the name {name.Text}";
        }
        return null;
    }

    private static IEnumerable<Name> NamesOf(X509Certificate2 certificate)
    {
        if (certificate.Extensions[NamesId] is not { } extension) yield break;
        AsnReader list = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
        while (list.HasData) yield return ReadName(list);
    }

    private static List<Name> ReadSubtrees(AsnReader fields, int number)
    {
        var tag = new Asn1Tag(TagClass.ContextSpecific, number, isConstructed: true);
        var names = new List<Name>();
        if (!fields.HasData || fields.PeekTag() != tag) return names;
        AsnReader list = fields.ReadSequence(tag);
        while (list.HasData) names.Add(ReadName(list.ReadSequence()));
        return names;
    }

    private static Name ReadName(AsnReader list)
    {
        var name = new Name((Form)list.PeekTag().TagValue, list.PeekContentBytes().ToArray());
        list.ReadEncodedValue();
        return name;
    }

    private sealed record Name(Form Form, byte[] Bytes)
    {
        private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

        public string Text { get; } =
            Form == Form.Address && Bytes.Length is 4 or 16 ? new IPAddress(Bytes).ToString() : Encoding.Latin1.GetString(Bytes);

        public bool IsWellFormed => Form == Form.Address
            ? Bytes.Length is 4 or 16
            : Domain.Split('.').All(label => label.Length > 0 && !label.AsSpan().ContainsAnyExceptInRange('!', '~'));

        private string Domain => field ??= Form switch
        {
            Form.Mail => Text.Split('@') is [{ Length: > 0 }, var domain] ? domain : "",
            Form.Url => Uri.TryCreate(Text, UriKind.Absolute, out Uri? url) && url.HostNameType == UriHostNameType.Dns ? url.Host : "",
            _ => Text,
        };

        public bool IsWithin(Name constraint)
        {
            if (Form == Form.Address) return IsInRange(constraint.Bytes);
            string limit = constraint.Text;
            if (Form == Form.Mail && limit.Split('@') is [var user, var domain])
            {
                return Text.StartsWith(user + "@", StringComparison.Ordinal) && Domain.Equals(domain, AnyCase);
            }
            return limit.Length == 0 || Domain.Equals(limit, AnyCase) || Domain.EndsWith(limit[0] == '.' ? limit : "." + limit, AnyCase);
        }

        /// <summary>A wildcard also stands for a single name that is excluded.</summary>
        public bool Overlaps(Name constraint) => IsWithin(constraint)
            || (Form == Form.Dns && constraint.Text.Split('.', 2) is [_, var parent] && Text.Equals("*." + parent, AnyCase));

        /// <param name="range">An address, followed by its mask.</param>
        private bool IsInRange(byte[] range) => range.Length == 2 * Bytes.Length
            && Enumerable.Range(0, Bytes.Length).All(at => ((Bytes[at] ^ range[at]) & range[Bytes.Length + at]) == 0);
    }
}
