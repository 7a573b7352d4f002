using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Api.Callers;
using Hive.Objects;
using Hive.Platform.Certificates;

namespace Hive.Api.Certificates;

/// <summary>
/// Defines which certificates the cluster's signers issue. Server certificates of drones are not
/// included, because a drone gets its own when it joins.
/// </summary>
public static class SigningRules
{
    public const string Clients = "kubernetes.io/kube-apiserver-client", Nodes = "kubernetes.io/kube-apiserver-client-kubelet";

    /// <summary>Its requests fail with a reason, so that their makers do not wait.</summary>
    public const string Servers = "kubernetes.io/kubelet-serving";

    private static readonly string[] AllowedUsages = [KeyUsage.ClientAuth, KeyUsage.DigitalSignature, KeyUsage.KeyEncipherment];

    public static bool IsServed(string signer) => signer is Clients or Nodes;

    /// <summary>
    /// The reason why the request cannot be signed, even if it is approved. Null if it can.
    /// </summary>
    public static string? Problem(CertificateSigningRequest request)
    {
        if (request.Spec.SignerName == Servers)
        {
            return $"Hive does not sign for {Servers}, because drones get their certificates when they join; "
                + "use an authority of your own for other servers";
        }
        if (!request.Spec.Usages.Contains(KeyUsage.ClientAuth) || request.Spec.Usages.Any(usage => !AllowedUsages.Contains(usage)))
        {
            return $"usages must be \"client auth\" and can also contain \"digital signature\" and \"key encipherment\", but not {string.Join(", ", request.Spec.Usages)}";
        }
        return NamesOf(request) is { } names
            ? Problem(names, request.Spec.SignerName)
            : "the request is not a certificate signing request, or its signature is invalid";
    }

    /// <summary>The reason why this signer never signs these names.</summary>
    public static string? Problem(CertificateNames names, string signer)
    {
        if (names.CommonName.Length == 0) return "the subject has no common name, which is the name of the user";
        foreach (string group in (string[])[CertificateNames.Masters, CertificateNames.Queens, Caller.QueenBootstrappers])
        {
            if (names.IsIn(group)) return $"use of {signer} signer with {group} group is not allowed";
        }
        // Extension servers trust a queen because of its name alone.
        if (names.CommonName.StartsWith(CertificateNames.QueenPrefix, StringComparison.Ordinal))
        {
            return $"\"{names.CommonName}\" is the name of a queen";
        }
        bool isNode = names.IsIn(CertificateNames.Nodes) || CertificateNames.NodeOf(names.CommonName).Length > 0;
        if (signer != Nodes) return isNode ? $"certificates of nodes are signed by {Nodes}, or when a machine joins" : null;
        return names.Organizations is [CertificateNames.Nodes] && CertificateNames.NodeOf(names.CommonName).Length > 0
            ? null
            : $"a node's subject is the organization {CertificateNames.Nodes} and the common name {CertificateNames.UserOfNode("NAME")}";
    }

    /// <summary>Null if the request is malformed.</summary>
    public static CertificateNames? NamesOf(CertificateSigningRequest request)
    {
        try
        {
            return CertificateNames.Of(CertificateRequest.LoadSigningRequestPem(request.Spec.Request.ToString(),
                HashAlgorithmName.SHA256).SubjectName);
        }
        catch (Exception malformed) when (malformed is CryptographicException or ArgumentException)
        {
            return null;
        }
    }
}
