using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>Looks for a valid chain of signatures from the first certificate that was sent to an anchor.</summary>
/// <param name="usage">The extended key usage that each certificate of the chain must allow.</param>
internal sealed class ChainSearch(X509Certificate2[] anchors, IReadOnlyList<X509Certificate2> sent, string usage, DateTimeOffset now)
{
    /// <summary>Bounds the work for certificates that sign each other.</summary>
    private const int MostSignatures = 100;

    private const string AnyUsage = "2.5.29.37.0", PolicyConstraints = "2.5.29.36";

    /// <summary>Key usages, alternative names, constraints, revocation lists and policies.</summary>
    private static readonly string[] MayBeCritical =
    [
        "2.5.29.15", "2.5.29.37", NameConstraints.NamesId, "2.5.29.19", NameConstraints.Id, "2.5.29.31",
        "2.5.29.32", "2.5.29.33", PolicyConstraints, "2.5.29.54",
    ];

    private int _signatures;

    public static string Describe(X509Certificate2 certificate) =>
        certificate.Subject.Length == 0 ? "a certificate without a subject" : $"the certificate of {certificate.Subject}";

    /// <summary>Returns null if there is a chain, and otherwise the reason.</summary>
    public string? Run()
    {
        X509Certificate2 leaf = sent[0];
        if (OwnProblem(leaf) is { } problem) return $"{Describe(leaf)} {problem}";
        return anchors.Any(anchor => IsSame(anchor, leaf)) ? null : Extend([leaf]);
    }

    private string? Extend(X509Certificate2[] chain)
    {
        X509Certificate2 child = chain[^1];
        string? problem = $"{Describe(child)} is not trusted: it is signed by an unknown authority, \"{child.Issuer}\"";
        foreach ((int position, X509Certificate2 parent) in anchors.Concat(sent).Index())
        {
            if (!parent.SubjectName.RawData.SequenceEqual(child.IssuerName.RawData)) continue;
            if (chain.Any(member => HasSameIdentity(member, parent))) continue;
            if (++_signatures > MostSignatures) return $"{Describe(chain[0])} has too many possible chains";
            if (!CertificateSignature.IsStrong(child, parent)) problem = $"{Describe(child)} is signed with a weak algorithm or key";
            else if (CertificateSignature.IsValid(child, parent)) problem = Follow(chain, parent, isAnchor: position < anchors.Length);
            if (problem is null) break;
        }
        return problem;
    }

    private string? Follow(X509Certificate2[] chain, X509Certificate2 parent, bool isAnchor)
    {
        string? problem = OwnProblem(parent) ?? AuthorityProblem(parent, chain, isAnchor);
        if (problem is not null) return $"{Describe(parent)} {problem}";
        return isAnchor ? null : Extend([.. chain, parent]);
    }

    private string? OwnProblem(X509Certificate2 certificate)
    {
        if (now < certificate.NotBefore) return $"is not valid before {certificate.NotBefore.ToUniversalTime():u}";
        if (now > certificate.NotAfter) return $"has expired at {certificate.NotAfter.ToUniversalTime():u}";
        if (certificate.SerialNumberBytes.Span is [>= 0x80, ..]) return "has a negative serial number";
        X509ExtensionCollection extensions = certificate.Extensions;
        if (extensions.DistinctBy(extension => extension.Oid?.Value).Count() < extensions.Count) return "has an extension twice";
        if (extensions.FirstOrDefault(IsUnsupported) is { } unknown) return $"demands the unsupported extension {unknown.Oid?.Value}";
        OidCollection usages = Find<X509EnhancedKeyUsageExtension>(certificate)?.EnhancedKeyUsages ?? [];
        bool isAllowed = usages.Count == 0 || usages[usage] is not null || usages[AnyUsage] is not null;
        return isAllowed ? null : "is not made for this purpose; see its extended key usage";
    }

    private static bool IsUnsupported(X509Extension extension)
    {
        if (extension.Oid?.Value != PolicyConstraints) return extension.Critical && !MayBeCritical.Contains(extension.Oid?.Value);
        // Policies are not evaluated. They decide only if the first field, requireExplicitPolicy, is present.
        AsnReader fields = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
        return fields.HasData && fields.PeekTag().TagValue == 0;
    }

    private static string? AuthorityProblem(X509Certificate2 parent, X509Certificate2[] chain, bool isAnchor)
    {
        var basic = Find<X509BasicConstraintsExtension>(parent);
        // Certificates before version 3 have no extensions.
        bool isAuthority = basic?.CertificateAuthority ?? (isAnchor && parent.Version < 3);
        X509KeyUsageFlags uses = Find<X509KeyUsageExtension>(parent)?.KeyUsages ?? X509KeyUsageFlags.None;
        bool maySign = uses == X509KeyUsageFlags.None || uses.HasFlag(X509KeyUsageFlags.KeyCertSign);
        if (!isAuthority || !maySign) return "may not sign other certificates";
        if (basic is { HasPathLengthConstraint: true } && chain.Length - 1 > basic.PathLengthConstraint)
        {
            return $"allows at most {basic.PathLengthConstraint} authorities below itself";
        }
        return NameConstraints.Problem(parent, chain);
    }

    private static T? Find<T>(X509Certificate2 certificate) => certificate.Extensions.OfType<T>().FirstOrDefault();

    private static bool IsSame(X509Certificate2 one, X509Certificate2 other) =>
        one.RawDataMemory.Span.SequenceEqual(other.RawDataMemory.Span);

    private static bool HasSameIdentity(X509Certificate2 one, X509Certificate2 other)
    {
        static byte[] Identity(X509Certificate2 of) =>
            [.. of.SubjectName.RawData, .. of.GetPublicKey(), .. of.Extensions[NameConstraints.NamesId]?.RawData ?? []];
        return Identity(one).SequenceEqual(Identity(other));
    }
}
