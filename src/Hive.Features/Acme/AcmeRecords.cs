using System.Text;
using System.Text.Json;
using Hive.Acme;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Features.Acme;

/// <summary>Reads and writes the leader's own Secrets. A write holds only if the Secret is still as it was read.</summary>
internal sealed class AcmeRecords(ObjectStorage storage, StoreClient store, TimeProvider time, ILogger log)
{
    private const string RecordKey = "record", OutputKey = "lego-output";

    private readonly Dictionary<string, Revision> _written = [];
    private Dictionary<(string Name, Revision At), CertificateRecord?> _parsed = [];

    /// <summary>Returns the hosts that HTTPRoutes hold for their namespaces.</summary>
    public Func<StoreSnapshot, IEnumerable<HostHold>> ListHoldsOfRoutes { get; init; } = _ => [];

    public StoreSnapshot State { get; private set; } = storage.Local;

    /// <summary>By the name of their Secret. It includes the writes since <see cref="Load"/>.</summary>
    public Dictionary<string, CertificateRecord> All { get; private set; } = [];

    /// <summary>A damaged record counts as missing, so the next round rebuilds it from the Secret of its Ingress.</summary>
    public void Load(StoreSnapshot state)
    {
        State = state;
        _written.Clear();
        byte[] prefix = KeySpace.Bytes(KeyOf(AcmeSecrets.RecordPrefix));
        _parsed = state.Scan(prefix, KeySpace.End(prefix))
            .Select(pair => (Name: Encoding.UTF8.GetString(pair.Key.Span).Split('/')[^1], At: pair.ModRevision))
            .ToDictionary(version => version, version => _parsed.TryGetValue(version, out var known) ? known : Parse(version.Name));
        All = _parsed.Where(entry => entry.Value is not null).ToDictionary(entry => entry.Key.Name, entry => entry.Value!);
    }

    public Secret? Find(string name) => storage.Find<Secret>(State, AcmeSecrets.Namespace, name)?.Value;

    public static string TextOf(CertificateRecord record) => JsonSerializer.Serialize(record, AcmeJson.Default.CertificateRecord);

    /// <summary>Returns false if the record may not have been stored.</summary>
    public async Task<bool> SaveAsync(string name, CertificateRecord record, CancellationToken cancellation)
    {
        if (record == All.GetValueOrDefault(name)) return true;
        (string Key, string Value)[] data =
        [
            (RecordKey, TextOf(record)),
            (OrderStatus.Key, record.Status?.ToText() ?? ""),
            (OrderStatus.WarningKey, record.Warning ?? ""),
            (OutputKey, record.Failure?.Last.Output ?? ""),
        ];
        if (!await PutAsync(name, data.Where(entry => entry.Value.Length > 0), cancellation)) return false;
        All[name] = record;
        return true;
    }

    /// <summary>Returns null if the new holds may not have been stored.</summary>
    public async Task<HostHolds?> UpdateHoldsAsync(Ingress[] ingresses, ClusterSettings settings, CancellationToken cancellation)
    {
        HostHolds stored = Find(AcmeSecrets.Hosts) is { } hosts ? HostHolds.Read(hosts) : HostHolds.None;
        HostHolds holds = HostClaims.Next(stored, ingresses, settings, time.GetUtcNow(), ListHoldsOfRoutes(State));
        return await PutAsync(AcmeSecrets.Hosts, [(HostHolds.Key, holds.ToText())], cancellation) ? holds : null;
    }

    public async Task<bool> PutAsync(string name, IEnumerable<(string Key, string Value)> entries, CancellationToken cancellation)
    {
        OrdinalMap<Bytes> data = OrdinalMap.FromPairs(entries.Select(one => KeyValuePair.Create(one.Key, Bytes.FromText(one.Value))));
        Secret? old = Find(name);
        if (!_written.ContainsKey(name) && data.Equals(old?.Data)) return true;
        ObjectMeta metadata = old?.Metadata ?? new ObjectMeta
        {
            Namespace = AcmeSecrets.Namespace,
            Name = name,
            Uid = store.Identifiers.Uid(),
            CreationTimestamp = Time.From(time.GetUtcNow()),
        };
        var secret = new Secret { Metadata = metadata with { ResourceVersion = "" }, Type = SecretType.Opaque, Data = data };
        var put = new PutOperation(KeySpace.Bytes(KeyOf(name)), storage.Encode(KindOf<Secret>.Definition, secret));
        return await CommitAsync(name, put, cancellation);
    }

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        if (RevisionOf(name) != Revision.Zero) await CommitAsync(name, new DeleteOperation(KeySpace.Bytes(KeyOf(name))), cancellation);
    }

    private static string KeyOf(string name) => KindOf<Secret>.Definition.StorageKey(AcmeSecrets.Namespace, name);

    private Revision RevisionOf(string name) =>
        _written.TryGetValue(name, out Revision own) ? own : State.Get(KeySpace.Bytes(KeyOf(name)))?.ModRevision ?? Revision.Zero;

    private async Task<bool> CommitAsync(string name, Operation change, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        Revision read = RevisionOf(name);
        var command = new MutateCommand(new TxnOperation([ObjectStorage.Unchanged(KeyOf(name), read)], [change], []))
        {
            // A full store must not lose an order that has begun.
            IsEssential = read != Revision.Zero,
            Author = Author.Hive,
        };
        if (ObjectWriter.Committed(await store.MutateAsync(command, cancellation)) is not { Error: null } outcome) return false;
        if (outcome.Value is { } revision) _written[name] = revision;
        return outcome.Value is not null;
    }

    private CertificateRecord? Parse(string name)
    {
        CertificateRecord? record = FromText(IngressCertificate.TextOf(Find(name)!, RecordKey));
        if (record is not null && IsWhole(record) && AcmeSecrets.RecordOf(record.Namespace, record.Secret) == name) return record;
        log.SecretDamaged(AcmeSecrets.Namespace, name);
        return null;
    }

    /// <summary>The reader of JSON does not check the items of lists.</summary>
    private static bool IsWhole(CertificateRecord record)
    {
        IEnumerable<object?>?[] lists =
            [record.Costs, record.Certificate?.Hosts, record.Order?.Hosts, record.Order?.Tokens, record.Failure?.Last.Hosts];
        return lists.SelectMany(list => list ?? []).All(item => item is not null);
    }

    private static CertificateRecord? FromText(string text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, AcmeJson.Default.CertificateRecord);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
