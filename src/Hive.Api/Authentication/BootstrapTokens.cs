using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Authentication;

/// <summary>
/// Join tokens, stored as in Kubernetes: Secrets of type <c>bootstrap.kubernetes.io/token</c> in
/// kube-system, named <c>bootstrap-token-ID</c>. A token has the form <c>ID.SECRET</c>.
/// </summary>
public sealed partial class BootstrapTokens(ObjectStorage storage, StoreClient store, TimeProvider time)
{
    private const string SecretType = "bootstrap.kubernetes.io/token", Space = "kube-system", UserPrefix = "system:bootstrap:";
    private const int IdLetters = 6;

    /// <summary>Null if there is no such token. An expired token gets a specific error.</summary>
    public Outcome<Caller>? Authenticate(string token, StoreSnapshot at)
    {
        if (!Form().IsMatch(token) || Find(token, at) is not { } secret) return null;
        string id = token[..IdLetters], until = Text(secret, "expiration"), more = Text(secret, "auth-extra-groups");
        if (until.Length > 0 && (!Time.TryParse(until, out Time end) || end <= Time.From(time.GetUtcNow())))
        {
            return new Outcome<Caller>(StatusErrors.Unauthorized with
            {
                Message = $"Unauthorized: the join token {id} expired at {until}; `hive token create` on a queen makes a new one",
            });
        }
        string[] groups = more.Length == 0 ? [] : more.Split(',');
        // Otherwise the right to write this Secret would give the rights of any group.
        if (!groups.All(group => ExtraGroup().IsMatch(group))) return null;
        var credential = new Credential([KeyOf(id)],
            now => Find(token, now) is { } kept && Text(kept, "auth-extra-groups") == more ? null : StatusErrors.Unauthorized);
        return new Outcome<Caller>(
            new Caller(UserPrefix + id, [Caller.Bootstrappers, .. groups.Distinct().Order(StringComparer.Ordinal), Caller.Authenticated])
            {
                Credential = credential,
            });
    }

    /// <summary>
    /// Deletes the token with which the caller has authenticated. Returns null to exactly one of
    /// all requests with that token, on all queens.
    /// </summary>
    public async ValueTask<StatusError?> UseUpAsync(Caller caller, CancellationToken cancellation)
    {
        if (caller.Credential is not { } credential || !caller.Name.StartsWith(UserPrefix, StringComparison.Ordinal))
        {
            return StatusErrors.Unauthorized with { Message = "Unauthorized: the request has no join token" };
        }
        string key = KeyOf(caller.Name[UserPrefix.Length..]);
        if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        if (credential.Revocation(at) is { } revoked) return revoked;
        var remove = new TxnOperation(
            [ObjectStorage.Unchanged(key, at.Get(KeySpace.Bytes(key))!.ModRevision)], [new DeleteOperation(KeySpace.Bytes(key))], []);
        Outcome<ApplyResult> applied = await store.MutateAsync(new MutateCommand(remove), cancellation);
        if (!ObjectWriter.Committed(applied).TryGet(out Revision? removed, out error)) return error;
        return removed is null ? StatusErrors.Unauthorized : null;
    }

    private Secret? Find(string token, StoreSnapshot at)
    {
        string id = token[..IdLetters];
        return storage.Find<Secret>(at, Space, NameOf(id))?.Value is { Type: SecretType, Metadata.DeletionTimestamp: null } secret
            && Text(secret, "token-id") == id && Same(Text(secret, "token-secret"), token[(IdLetters + 1)..])
            && Text(secret, "usage-bootstrap-authentication") == "true" ? secret : null;
    }

    private static string NameOf(string id) => $"bootstrap-token-{id}";

    private static string KeyOf(string id) => ObjectStorage.KeyOf(KindOf<Secret>.Definition, Space, NameOf(id));

    private static string Text(Secret secret, string key) => secret.Data.TryGetValue(key, out Bytes value) ? value.ToString() : "";

    /// <summary>Compares in constant time, so that the duration reveals nothing.</summary>
    private static bool Same(string left, string right) =>
        left.Length > 0 && CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(left)),
            SHA256.HashData(Encoding.UTF8.GetBytes(right)));

    [GeneratedRegex(@"\A[a-z0-9]{6}\.[a-z0-9]{16}\z")]
    private static partial Regex Form();

    [GeneratedRegex(@"\Asystem:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]\z")]
    private static partial Regex ExtraGroup();
}
