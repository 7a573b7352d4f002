using System.Globalization;
using System.Net;
using Hive.Configuration;

namespace Hive.Hosting.AsEtcd;

/// <summary>An address in one of etcd's flags, such as <c>https://10.0.0.1:2380</c>.</summary>
/// <param name="Host">An IPv6 address has its brackets.</param>
internal sealed record EtcdUrl(bool IsTls, string Host, int Port)
{
    /// <exception cref="UsageException">An entry is no such address.</exception>
    public static EtcdUrl[] ListOf(EtcdFlags flags, string flag) => [.. flags.List(flag).Select(text => Parse(text, flags, flag))];

    /// <param name="flag">The flag of which the text is a part.</param>
    /// <exception cref="UsageException">The text is no such address.</exception>
    public static EtcdUrl Parse(string text, EtcdFlags flags, string flag) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", PathAndQuery: "/", Port: > 0 }
        && text.TrimEnd('/').EndsWith(string.Create(CultureInfo.InvariantCulture, $":{url.Port}"), StringComparison.Ordinal)
            ? new EtcdUrl(url.Scheme == "https", url.Host, url.Port)
            : throw flags.Wrong(flag, $"\"{text}\" is not http://HOST:PORT or https://HOST:PORT");

    /// <summary>Of several peer addresses, the one that Hive uses.</summary>
    public static EtcdUrl ForPeers(IReadOnlyList<EtcdUrl> urls) => urls.FirstOrDefault(url => !url.IsLoopback) ?? urls[0];

    private bool IsLoopback => Host == "localhost" || (IPAddress.TryParse(Host, out IPAddress? address) && IPAddress.IsLoopback(address));

    /// <summary>The addresses of the host, IPv4 first. Empty if it is unknown.</summary>
    public IEnumerable<IPEndPoint> Resolve() => (IPAddress.TryParse(Host, out IPAddress? given) ? [given] : HostNames.OfMachine(Host))
        .OrderBy(address => address.AddressFamily).Select(address => new IPEndPoint(address, Port));

    /// <exception cref="UsageException">The host has no address.</exception>
    public IPEndPoint ToListenOn() => Resolve().FirstOrDefault()
        ?? throw new UsageException($"this machine finds no address for the name in {this}; "
            + $"check it with {ShellCommand.Cite($"getent hosts {Host}")}");

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{(IsTls ? "https" : "http")}://{Host}:{Port}");
}
