using System.Collections.Immutable;
using System.Net;
using Hive.Api.Authentication;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;
using Hive.Queen;

namespace Hive.Api.Drones;

/// <summary>
/// Issues certificates to drones. The first one requires a join token, later ones the current
/// certificate.
/// </summary>
public sealed class NodeSigning(
    IQueen queen, ICertificateSigner signer, Func<ImmutableArray<string>> queenUrls, Func<string?> clusterFile, Sessions sessions,
    RemovedNodes removed)
{
    /// <summary>The authority's certificate, with which a joining machine recognises the queens.</summary>
    public AuthorityAnswer Authority => new(signer.AuthorityPem);

    public async ValueTask<Outcome<JoinAnswer>> JoinAsync(ApiRequest request, JoinRequest body)
    {
        IEnumerable<string> domains = ClusterDomains.Of(StoredSettings.Read(queen.Store.Snapshot()));
        if (NodeNames.Problem(body.Node, queen.Status.Members.Select(member => member.Name), domains) is { } problem)
        {
            return StatusErrors.BadRequest(problem);
        }
        Outcome<SessionRecord?> live = await sessions.FindLiveAsync(body.Node!, request.Cancellation);
        if (!live.TryGet(out SessionRecord? present, out StatusError? error)) return error;
        if (present is not null)
        {
            return StatusErrors.Conflict("nodes", "", body.Node!,
                "a drone with this name is running in the cluster: choose another name, "
                + $"or stop that drone and run {ShellCommand.Cite($"hive node remove {body.Node}")}");
        }
        return Sign(request, body.Node!, body.Csr, await removed.MarkAsync(body.Node!, request.Cancellation));
    }

    public async ValueTask<Outcome<JoinAnswer>> RenewAsync(ApiRequest request, string node, CertificateBody body) =>
        Sign(request, node, body.Csr,
            request.Http.Connection.ClientCertificate is { } shown && CertificateNames.NodeOf(CertificateNames.Of(shown).CommonName) == node
                ? removed.MarkOfRenewal(node, shown)
                : await removed.MarkAsync(node, request.Cancellation));

    private Outcome<JoinAnswer> Sign(ApiRequest request, string node, string? csr, Outcome<long> mark)
    {
        if (!mark.TryGet(out long removal, out StatusError? error)) return error;
        if (string.IsNullOrEmpty(csr)) return StatusErrors.BadRequest("csr must be a certificate signing request in PEM");
        IPAddress address = request.Http.Connection.RemoteIpAddress ?? IPAddress.Loopback;
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        Outcome<string> signed = signer.SignNode(csr, node, address, removal);
        return signed.TryGet(out string? certificate, out error)
            ? new JoinAnswer(certificate, signer.AuthorityPem, [.. queenUrls()], clusterFile())
            : error;
    }
}
