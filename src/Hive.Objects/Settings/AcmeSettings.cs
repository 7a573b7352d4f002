using System.Collections.Immutable;
using System.Globalization;

namespace Hive.Objects;

/// <summary>The settings for certificates by ACME. Credentials are in a Secret, because every drone reads the settings.</summary>
public static class AcmeSettings
{
    public static readonly Setting<bool> AcceptTerms = new("acmeAcceptTerms", "false", "true or false",
        "Accepts the terms of the CA in acmeDirectory. Hive then orders and renews the certificates of Ingresses.",
        (text, out isOn) => (isOn = text == "true") || text == "false")
    { IsForDrones = true };

    public static readonly Setting<string> Directory = OidcSettings.Text("acmeDirectory", "https://acme-v02.api.letsencrypt.org/directory",
        "an https URL", "The directory of the ACME CA. A change orders all certificates again.",
        text => OidcSettings.IsWord(text) && Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
            && url is { Scheme: "https", UserInfo: "" });

    public static readonly Setting<string> Authority = OidcSettings.Text("acmeAuthority", "", "certificates in PEM",
        "The root of the ACME server's own certificate. Without it, those of the queen's machine are trusted.",
        OidcSettings.AreCertificates) with
    { Longest = 256 * 1024 };

    public static readonly Setting<string> Email = OidcSettings.Text("acmeEmail", "", "a mail address", "The contact of the ACME account.",
        text => text.Length == 0 || (OidcSettings.IsWord(text) && Names.IsMailAddress(text)));

    public static readonly Setting<string> Profile = OidcSettings.Word("acmeProfile", "", "a profile of the CA, such as shortlived",
        "The kind of certificate that the next orders ask for. Without it, the CA chooses.");

    public static readonly Setting<string> SelfCheck = OidcSettings.Text("acmeSelfCheck", "names", "names or nodes",
        "What the leader calls before it orders: each host by its name, or only the nodes.", text => text is "names" or "nodes");

    public static readonly ListSetting<NameGrant> Hosts = new("acmeHosts", 500,
        "entries HOST=NAMESPACE, such as shop.example.com=shop,*.example.com=web",
        "Gives hosts to namespaces, whichever named them first.", NameGrant.Read);

    public static readonly Setting<string> DnsProvider = OidcSettings.Word("acmeDnsProvider", "", "a code from `lego dnshelp`",
        "The provider for DNS-01. Its variables are in the Secret kube-system/hive-acme.");

    public static readonly ListSetting<NameGrant> DnsZones = new("acmeDnsZones", 500, "entries ZONE=NAMESPACE, such as example.com=shop",
        "The zones in which a namespace gets certificates by DNS-01.", entry => entry.StartsWith('*') ? null : NameGrant.Read(entry));

    public static readonly ListSetting<string> DnsResolvers = new("acmeDnsResolvers", 10, "entries ADDRESS[:PORT]",
        "The DNS servers that lego asks, in place of the machine's.",
        entry => DnsForwarder.Read(entry) is { Zone: "" } resolver ? resolver.Server.ToString() : null);

    public static readonly Setting<int> OrderLimit = Limit("acmeOrderLimit", "300",
        "The orders that the CA allows in three hours. Namespaces share them.");

    public static readonly Setting<int> DomainLimit = Limit("acmeDomainLimit", "50",
        "The new certificates that the CA allows for one domain in a week. Its namespaces share them.");

    public static ImmutableArray<Setting> All { get; } =
        [AcceptTerms, Directory, Authority, Email, SelfCheck, Hosts, DnsProvider, DnsZones, DnsResolvers, OrderLimit, DomainLimit, Profile];

    private static Setting<int> Limit(string name, string usual, string description) =>
        new(name, usual, "a number from 1 to 10000", description, (text, out count) =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count) && count is >= 1 and <= 10_000);
}

/// <summary>A host, a wildcard or a zone that an administrator has given to a namespace.</summary>
public sealed record NameGrant(string Name, string Namespace)
{
    /// <summary>Reads <c>NAME=NAMESPACE</c>. Returns null if the text has another form.</summary>
    public static NameGrant? Read(string entry)
    {
        if (entry.Split('=') is not [var name, var space] || Names.Subdomain(space) is not null || space.Contains('.')) return null;
        string star = name.StartsWith("*.", StringComparison.Ordinal) ? "*." : "";
        return DnsNames.Read(name[star.Length..]) is { } read ? new(star + read, space) : null;
    }
}
