using System.Text.Json.Nodes;
using Hive.Acme;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Primitives;
using Hive.Store;

namespace Hive.Features.Acme;

/// <summary>The Secrets that Ingresses name. Their writes pass admission like those of any controller.</summary>
internal sealed class TlsSecrets(ObjectStorage storage, ServedResources served, ObjectWriter writer, Term term)
{
    private const int LongestRefusal = 1000;

    /// <summary>Checking a key is slow, so each version of a Secret is read once.</summary>
    private readonly Dictionary<string, (Revision At, SecretContent Content)> _read = [];

    private static KindDefinition Kind => KindOf<Secret>.Definition;

    private static Caller Controller => new("system:serviceaccount:kube-system:acme-controller", [Caller.Masters]);

    private WriteIntent Intent => WriteIntent.OfServer(Controller, "hive-acme") with { Term = term };

    /// <summary>By the name of their record.</summary>
    public Dictionary<string, Wish> WishesOf(StoreSnapshot at, Ingress[] ingresses)
    {
        string? UidOf(string space) =>
            storage.Find<Namespace>(at, "", space)?.Value.Metadata is { DeletionTimestamp: null } live ? live.Uid : null;

        KindDefinition? theirs = served.Current.Stored.FirstOrDefault(kind => kind is { Group: "cert-manager.io", Kind: "Certificate" });
        Dictionary<string, Wish> wishes = Wish.AllOf(ingresses, UidOf, hasCertManager: theirs is not null)
            .ToDictionary(wish => AcmeSecrets.RecordOf(wish.Namespace, wish.Secret));
        foreach (HiveObject certificate in theirs is null ? [] : storage.Scan(at, theirs, ""))
        {
            var spec = DeepJson.Parse(theirs!.WriteStored(certificate))?["spec"] as JsonObject;
            wishes.Remove(AcmeSecrets.RecordOf(certificate.Namespace, $"{spec?["secretName"]}"));
        }
        foreach (string gone in _read.Keys.Except(wishes.Keys).ToArray()) _read.Remove(gone);
        return wishes;
    }

    public SecretContent Read(StoreSnapshot at, string record, Wish wish)
    {
        if (at.Get(KeySpace.Bytes(Kind.StorageKey(wish.Namespace, wish.Secret))) is not { } pair) return default;
        if (_read.TryGetValue(record, out var known) && known.At == pair.ModRevision) return known.Content;
        try
        {
            var content = SecretContent.Of((Secret)storage.Decode(Kind, pair));
            _read[record] = (pair.ModRevision, content);
            return content;
        }
        catch (UndecryptableObjectException)
        {
            return new(IsForeign: true);
        }
    }

    /// <summary>Writes only if the Secret is still as it was in the state.</summary>
    public async Task<CallResult> DeliverAsync(StoreSnapshot at, Wish wish, IssuedCertificate certificate, CancellationToken cancellation)
    {
        Secret? old = storage.Find<Secret>(at, wish.Namespace, wish.Secret)?.Value;
        var blank = new Secret { Metadata = new() { Namespace = wish.Namespace, Name = wish.Secret }, Type = SecretType.KubernetesIoTls };
        Secret filled = AcmeMark.Fill(old ?? blank, certificate.Chain, certificate.Key, certificate.Authority);
        StatusError? error = old is null
            ? (await writer.CreateAsync(Kind, filled, Intent, cancellation)).Error
            : (await writer.UpdateAsync(Kind, wish.Namespace, wish.Secret, "", Intent, _ => filled, cancellation)).Error;
        return new Delivered(error?.Message[..Math.Min(error.Message.Length, LongestRefusal)]);
    }
}
