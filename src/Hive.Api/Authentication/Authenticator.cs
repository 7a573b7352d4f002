using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;
using Hive.Api.Authentication.Oidc;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Authentication;

/// <summary>
/// Determines the caller of a request from the connection's client certificate or a bearer token
/// (service account token, bootstrap token or ID token). Accepts credentials only over TLS. Wrong
/// credentials are refused. Without credentials, the caller is anonymous.
/// </summary>
public sealed class Authenticator(
    ClientCertificates certificates, ServiceAccountTokens tokens, BootstrapTokens bootstrap, RemovedNodes removed, ObjectStorage storage,
    StoreClient store, IdTokens people, BrowserSessionTable browsers, TimeProvider time)
{
    /// <summary>A token outlasts the planned deletion of its account, pod or node by this time, as in Kubernetes.</summary>
    private static readonly TimeSpan DeletionLeeway = TimeSpan.FromMinutes(1);

    /// <summary>The audiences among those that were asked for to which a valid token applies.</summary>
    public IReadOnlyList<string> AudiencesOf(string token, IReadOnlyList<string> asked)
    {
        IReadOnlyList<string> own = tokens.Verify(token, time.GetUtcNow(), asked)?.Audiences ?? tokens.Audiences;
        return [.. (asked.Count > 0 ? asked : tokens.Audiences).Intersect(own, StringComparer.Ordinal)];
    }

    public async ValueTask<Outcome<Caller>> AuthenticateAsync(ApiRequest request)
    {
        if (!request.IsSecure) return Caller.Anonymous;
        if ((BearerOf(request) ?? WebSocketRequests.TakeToken(request.Http.Request)) is not { } token)
        {
            return request.Http.Connection.ClientCertificate is { } shown ? ByCertificate(shown) : Caller.Anonymous;
        }
        // A link is good only for opening a session.
        bool isOfBrowser = BrowserSessionTable.IsSession(token)
            || (BrowserSessionTable.IsLink(token) && request.Path == SessionEndpoint.Path);
        if (!isOfBrowser) return await ByTokenAsync(token, request.Cancellation);
        LentCredential? session = browsers.Find(token);
        Outcome<Caller> lender = session switch
        {
            { Token: { } lent } => await ByTokenAsync(lent, request.Cancellation),
            { Certificate: { } lent } => ByCertificate(lent),
            _ => StatusErrors.Unauthorized,
        };
        if (!lender.TryGet(out Caller? user, out StatusError? error)) return error;
        Credential credential = user.Credential ?? new([], _ => null);
        return user with { Credential = credential with { LoggedOut = session!.LoggedOut.Task } };
    }

    /// <summary>The token in the header Authorization. Null if there is none.</summary>
    public static string? BearerOf(ApiRequest request)
    {
        string header = request.Http.Request.Headers.Authorization.ToString();
        return header.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase) ? header["Bearer ".Length..].Trim() : null;
    }

    private Outcome<Caller> ByCertificate(X509Certificate2 shown)
    {
        Caller? known = certificates.Authenticate(shown);
        if (known is null) return StatusErrors.Unauthorized;
        if (known.NodeName is not { Length: > 0 } node) return known;
        var credential = new Credential([HiveKeys.RemovedNode(node)], at => removed.Judge(at, node, shown));
        return credential.Revocation(storage.Local) is { } error ? error : known with { Credential = credential };
    }

    /// <summary>Determines the user of a token. Also used for token reviews.</summary>
    /// <param name="audiences">Required audiences of a service account token. Null or empty: those
    /// of the API server.</param>
    public async ValueTask<Outcome<Caller>> ByTokenAsync(
        string token, CancellationToken cancellation, IReadOnlyCollection<string>? audiences = null)
    {
        Outcome<Caller> known = ByToken(token, audiences, storage.Local);
        if (known.Error is not null && await ByProviderAsync(token, audiences, storage.Local, cancellation) is { } person) return person;
        // The account or Secret may just have been created through another queen. So a token with a valid form is refused only
        // after checking a fresh state.
        if (known.Error is null || !token.Contains('.', StringComparison.Ordinal)) return known;
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        return await ByProviderAsync(token, audiences, at, cancellation) ?? ByToken(token, audiences, at);
    }

    private async ValueTask<Outcome<Caller>?> ByProviderAsync(
        string token, IReadOnlyCollection<string>? audiences, StoreSnapshot at, CancellationToken cancellation) =>
        IsForApi(audiences) ? await people.AuthenticateAsync(token, at, cancellation) : null;

    private bool IsForApi(IReadOnlyCollection<string>? audiences) =>
        audiences is not { Count: > 0 } || audiences.Any(tokens.Audiences.Contains);

    private Outcome<Caller> ByToken(string token, IReadOnlyCollection<string>? audiences, StoreSnapshot at) =>
        (IsForApi(audiences) ? bootstrap.Authenticate(token, at) : null)
        ?? (ByAccount(token, audiences, at) is { } account ? account : StatusErrors.Unauthorized);

    /// <summary>Null if this is not a token of an existing service account.</summary>
    private Caller? ByAccount(string token, IReadOnlyCollection<string>? audiences, StoreSnapshot at)
    {
        if (tokens.Verify(token, time.GetUtcNow(), audiences) is not { } claims) return null;
        (KindDefinition Kind, string Namespace, string Name, string Uid)[] bounds = [.. BoundsOf(claims)];
        Time expired = Time.From(time.GetUtcNow() - DeletionLeeway);
        bool Lives(StoreSnapshot state) => bounds.All(bound =>
            storage.Find(state, bound.Kind, bound.Namespace, bound.Name)?.Value.Metadata is { } found && found.Uid == bound.Uid
            && !(found.DeletionTimestamp < expired));
        if (!Lives(at)) return null;
        var name = new ServiceAccountName(claims.Namespace, claims.ServiceAccount);
        return new Caller(name.User, name.Groups, claims.ServiceAccountUid, Extra(claims))
        {
            Credential = new([.. bounds.Select(bound => ObjectStorage.KeyOf(bound.Kind, bound.Namespace, bound.Name))],
                state => Lives(state) ? null : StatusErrors.Unauthorized),
        };
    }

    /// <summary>The objects with which a token ends. The node in the token of a pod is only information.</summary>
    private static IEnumerable<(KindDefinition Kind, string Namespace, string Name, string Uid)> BoundsOf(TokenClaims claims)
    {
        yield return (KindOf<ServiceAccount>.Definition, claims.Namespace, claims.ServiceAccount, claims.ServiceAccountUid);
        if (claims.SecretName.Length > 0) yield return (KindOf<Secret>.Definition, claims.Namespace, claims.SecretName, claims.SecretUid);
        if (claims.PodName.Length > 0) yield return (KindOf<Pod>.Definition, claims.Namespace, claims.PodName, claims.PodUid);
        else if (claims.NodeName.Length > 0) yield return (KindOf<Node>.Definition, "", claims.NodeName, claims.NodeUid);
    }

    private static ImmutableArray<(string Key, string Value)> Extra(TokenClaims claims)
    {
        const string Prefix = "authentication.kubernetes.io/";
        (string Key, string Value)[] all =
        [
            (Prefix + "credential-id", claims.Id.Length > 0 ? "JTI=" + claims.Id : ""), (Prefix + "node-name", claims.NodeName),
            (Prefix + "node-uid", claims.NodeUid), (Prefix + "pod-name", claims.PodName), (Prefix + "pod-uid", claims.PodUid),
        ];
        return [.. all.Where(fact => fact.Value.Length > 0)];
    }
}
