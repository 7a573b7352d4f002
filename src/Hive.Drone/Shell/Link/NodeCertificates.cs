using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Drone.Contracts;
using Hive.Platform.Certificates;

namespace Hive.Drone.Shell;

/// <summary>What a machine receives for its join token.</summary>
/// <param name="Queens">Addresses of all queens, for later connections.</param>
/// <param name="ClusterFile">The cluster file, without drones.</param>
public sealed record JoinGrant(IssuedCertificate Certificate, IReadOnlyList<Uri> Queens, string ClusterFile);

/// <summary>
/// Requests certificates for this node from the queens. The private key is created here and never
/// leaves this machine.
/// </summary>
public static class NodeCertificates
{
    /// <summary>Requests the first certificate with a join token.</summary>
    /// <param name="authority">The cluster's authority. A queen with another authority is rejected
    /// before anything is sent.</param>
    /// <exception cref="DroneStartException">The queens refuse the request, or their certificates
    /// are not trusted.</exception>
    public static async Task<JoinGrant> JoinAsync(
        IReadOnlyList<Uri> queens, X509Certificate2 authority, string token, string node, CancellationToken cancellation)
    {
        using var client = new KubernetesClient(new QueenPool(queens, new ClientCredentials(authority, null, token)));
        (IssuedCertificate certificate, JsonObject answer) =
            await SignAsync(client, "/hive/v1/join", node, new JsonObject { ["node"] = node }, cancellation);
        var known = new List<Uri>();
        foreach (JsonNode? queen in answer["queens"] as JsonArray ?? [])
        {
            if (Uri.TryCreate((string?)queen, UriKind.Absolute, out Uri? uri)) known.Add(uri);
        }
        return new JoinGrant(certificate, known.Count > 0 ? known : queens, (string?)answer["cluster"] ?? "");
    }

    /// <summary>Requests the next certificate, authenticated by the current one.</summary>
    /// <returns>That certificate, and the authority's present certificate as PEM.</returns>
    /// <exception cref="DroneStartException">The queens refuse the request or do not answer.</exception>
    public static async Task<(IssuedCertificate Certificate, string Authority)> RenewAsync(
        KubernetesClient client, string node, CancellationToken cancellation)
    {
        string path = $"/hive/v1/drones/{node}/certificate";
        (IssuedCertificate certificate, JsonObject answer) = await SignAsync(client, path, node, [], cancellation);
        return (certificate, (string?)answer["ca"] ?? "");
    }

    private static async Task<(IssuedCertificate Certificate, JsonObject Answer)> SignAsync(
        KubernetesClient client, string path, string node, JsonObject body, CancellationToken cancellation)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        body["csr"] = new CertificateRequest($"CN={CertificateNames.UserOfNode(node)}", key,
            HashAlgorithmName.SHA256).CreateSigningRequestPem();
        ApiAnswer answer = await client.SendAsync(HttpMethod.Post, path, body, KubernetesClient.Json, KubernetesClient.Json, cancellation);
        return answer.Ok && answer.Body is { } given && (string?)given["certificate"] is { } certificate
            ? (new IssuedCertificate(certificate, key.ExportPkcs8PrivateKeyPem()), given)
            : throw new DroneStartException($"node {node} cannot get a certificate: {answer.Message}");
    }
}
