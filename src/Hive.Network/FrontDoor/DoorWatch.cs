using System.Net;
using Hive.Network.Ingresses;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network.FrontDoor;

/// <summary>Calls the node's own Ingress as a visitor would. No call reaches a pod.</summary>
internal sealed class DoorWatch
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(2);

    private readonly NodeNetworkOptions _options;
    private readonly IngressProxy _proxy;
    private readonly ListenerWatch _http, _https;
    private readonly CertificateWatch _certificates;
    private volatile IngressTable _table = IngressTable.Empty;
    private volatile TlsHost[] _hosts = [];
    private IngressTable? _examined;

    public DoorWatch(IngressProxy proxy, IngressCertificates certificates, NodeNetworkOptions options)
    {
        (_proxy, _options) = (proxy, options);
        IPAddress local = DoorCall.LocalAddressOf(options.Address);
        var secure = new IPEndPoint(local, options.Ingress.Https);
        _http = new ListenerWatch(new IPEndPoint(local, options.Ingress.Http), isTls: false, options.Clock);
        _https = new ListenerWatch(secure, isTls: true, options.Clock);
        _certificates = new CertificateWatch(secure, certificates, options.Clock);
    }

    public void Apply(IngressTable table) => _table = table;

    /// <param name="changed">Is called when a port has stopped or begun to answer.</param>
    public BackgroundLoop Loop(Action changed) => BackgroundLoop.Every("front-door", Round, run => LookAsync(changed, run.Cancellation));

    /// <summary>Names the ports that the routes need, and that do not serve. Empty if there is none.</summary>
    public string FindFault(IEnumerable<Node> nodes)
    {
        IngressTable table = _table;
        if (table.IsEmpty) return "";
        bool needsTls = _http.Port == 0 || table.All.SelectMany(one => one.Ingresses).Any(one => one.Ingress.Spec.Tls.Count > 0);
        ListenerWatch[] needed = needsTls ? [_http, _https] : [_http];
        return string.Join("; ", needed.Select(listener => FaultOf(listener, nodes)).OfType<string>());
    }

    /// <summary>Adds what the handshakes show, unless a known flaw of the same Secret explains it.</summary>
    public IEnumerable<IngressFlaw> AddTo(IEnumerable<IngressFlaw> known)
    {
        static (string, string, string) SecretOf(IngressFlaw flaw) => (flaw.Namespace, flaw.Ingress, flaw.Source);
        IngressFlaw[] all = [.. known];
        IEnumerable<IngressFlaw> causes = all.Where(flaw => flaw.Kind is FlawKind.CertificateUnusable or FlawKind.CertificateHidden);
        IEnumerable<IngressFlaw> seen = _hosts.Select(_certificates.Judge).OfType<IngressFlaw>()
            .OrderBy(flaw => flaw.Kind == FlawKind.CertificateBorrowed);
        return all.Concat(seen.ExceptBy(causes.Select(SecretOf), SecretOf));
    }

    private async Task LookAsync(Action changed, CancellationToken cancellation)
    {
        (string?, string?) before = (_http.Fault, _https.Fault);
        await _http.LookAsync(IsOpen(_http), cancellation);
        await _https.LookAsync(IsOpen(_https), cancellation);
        if (before != (_http.Fault, _https.Fault)) changed();

        IngressTable table = IsOpen(_https) && _https.Fault is null ? _table : IngressTable.Empty;
        if (table != _examined) _hosts = [.. table.Ingresses.SelectMany(one => CertificateWatch.HostsOf(one.Ingress))];
        _examined = table;
        await _certificates.LookAsync(_hosts, cancellation);
    }

    private bool IsOpen(ListenerWatch listener) => _proxy.Open.Contains(listener.Port);

    private string? FaultOf(ListenerWatch listener, IEnumerable<Node> nodes)
    {
        int port = listener.Port;
        if (IsOpen(listener)) return listener.Fault is { } fault ? $"port {port} does not answer ({fault})" : null;
        if (port == 0 || nodes.Any(node => IsNeighbourWith(port, node))) return null;
        return $"port {port} cannot be opened ({_proxy.Refusals.GetValueOrDefault(port)})";
    }

    /// <summary>Several drones with one address share its ports, and one of them serves for all.</summary>
    private bool IsNeighbourWith(int port, Node node) => node.Name != _options.Node
        && HiveIngress.HasOpen(node, port)
        && NodeReadiness.IsReady(node)
        && NodeRange.AddressesOf(node).Contains(_options.Address);
}
