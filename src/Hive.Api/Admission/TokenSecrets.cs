using Hive.Admission;
using Hive.Api.Authentication;
using Hive.Objects;

namespace Hive.Api.Admission;

/// <summary>
/// Adds a token to Secrets of type <c>kubernetes.io/service-account-token</c>, for the account that
/// they name. The token does not expire, but becomes invalid when the Secret or the account is
/// deleted.
/// </summary>
public sealed class TokenSecrets(ServiceAccountTokens tokens, Func<string> readAuthorityPem) : IAdmissionRule
{
    private const string TokenKey = "token";
    private const string AccountName = "kubernetes.io/service-account.name";
    private const string AccountUid = "kubernetes.io/service-account.uid";
    private static readonly string[] FilledKeys = [TokenKey, "ca.crt", "namespace"];

    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not Secret { Type: SecretType.KubernetesIoServiceAccountToken } secret || secret.Data.ContainsKey(TokenKey))
        {
            return null;
        }
        if (secret.Metadata.Annotations.Get(AccountName) is not { Length: > 0 } name) return null;
        string ns = secret.Metadata.Namespace;
        if (call.Cluster.Find<ServiceAccount>(ns, name) is not { } account)
        {
            return AdmissionErrors.Forbidden(call, $"serviceaccount \"{name}\" not found: create the service account before its token");
        }
        // A user's manifest does not contain the token. If the manifest replaces the Secret, the token must stay valid, because
        // others use it.
        OrdinalMap<Bytes> filled = call.Old is Secret before && before.Metadata.Annotations.Get(AccountUid) == account.Metadata.Uid
            && before.Data.ContainsKey(TokenKey)
            ? before.Data
            : Fresh(secret, account, call.Now);
        var kept = secret.Data.Where(pair => !FilledKeys.Contains(pair.Key, StringComparer.Ordinal));
        var owner = new OwnerReference { ApiVersion = account.ApiVersion, Kind = account.Kind, Name = name, Uid = account.Metadata.Uid };
        call.New = secret with
        {
            Metadata = secret.Metadata with
            {
                Annotations = secret.Metadata.Annotations.With(AccountUid, account.Metadata.Uid),
                // The garbage collector then deletes the Secret together with its account.
                OwnerReferences = [.. secret.Metadata.OwnerReferences.Where(other => other.Uid != owner.Uid), owner],
            },
            Data = OrdinalMap.FromPairs(kept.Concat(filled.Where(pair => FilledKeys.Contains(pair.Key, StringComparer.Ordinal)))),
        };
        return null;
    }

    /// <summary>Gives a stored Secret a token of the present keys. Returns null if it has no token of an existing account.</summary>
    /// <param name="findAccount">Finds an account of the Secret's namespace by its name.</param>
    public Secret? Renew(Secret secret, Func<string, ServiceAccount?> findAccount, Time now)
    {
        StringMap notes = secret.Metadata.Annotations;
        if (secret.Type != SecretType.KubernetesIoServiceAccountToken || notes.Get(AccountName) is not { Length: > 0 } name) return null;
        if (findAccount(name) is not { } account || account.Metadata.Uid != notes.Get(AccountUid)) return null;
        return secret with { Data = Fresh(secret, account, now).Aggregate(secret.Data, (data, pair) => data.With(pair.Key, pair.Value)) };
    }

    private OrdinalMap<Bytes> Fresh(Secret secret, ServiceAccount account, Time now)
    {
        ObjectMeta of = account.Metadata;
        var claims = new TokenClaims(of.Namespace, of.Name, of.Uid, tokens.Audiences, now.ToDateTimeOffset(), DateTimeOffset.MaxValue,
            SecretName: secret.Metadata.Name, SecretUid: secret.Metadata.Uid);
        return OrdinalMap<Bytes>.Empty
            .With(TokenKey, Bytes.FromText(tokens.Issue(claims)))
            .With("ca.crt", Bytes.FromText(readAuthorityPem()))
            .With("namespace", Bytes.FromText(of.Namespace));
    }
}
