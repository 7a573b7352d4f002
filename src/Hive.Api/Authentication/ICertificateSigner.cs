using System.Net;
using Hive.Api.Protocol;

namespace Hive.Api.Authentication;

/// <summary>Signs certificates with the key of the cluster's authority.</summary>
public interface ICertificateSigner
{
    /// <summary>
    /// The authority's certificate (PEM), with which a drone recognises queens and other drones.
    /// </summary>
    string AuthorityPem { get; }

    /// <summary>
    /// Signs the public key of a request for the drone of a node. Ignores the subject and names in
    /// the request: the certificate contains the node's name and address.
    /// </summary>
    /// <param name="removal">The certificate's <see cref="Hive.Platform.Certificates.RemovalMark"/>.</param>
    /// <returns>The certificate (PEM). An error if the request is malformed, or if this queen does
    /// not have the authority's key.</returns>
    Outcome<string> SignNode(string requestPem, string node, IPAddress address, long removal = 0);

    /// <summary>True if this queen has the authority's key.</summary>
    bool HoldsKey { get; }

    /// <summary>Signs a client's request with the names in it, which were already approved.</summary>
    /// <param name="life">Requested validity. Null: the default, which is also the maximum.</param>
    Outcome<string> SignClient(string requestPem, TimeSpan? life);
}
