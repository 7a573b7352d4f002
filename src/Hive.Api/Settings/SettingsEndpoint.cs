using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Primitives;
using Hive.Store;

namespace Hive.Api.Settings;

/// <summary>
/// <c>/hive/v1/settings</c>: the cluster's settings. PATCH takes an object of names and texts, in
/// which null restores a default, and changes all of them or none. Both methods answer with
/// <c>chosen</c>, the settings that were set, and <c>problems</c>.
/// </summary>
public sealed class SettingsEndpoint(
    StoreClient store, ObjectStorage storage, ServedResources served, ApiLimits limits, IPAddress clusterDns) : IEndpoint
{
    public const string Path = ClusterSettings.Route;

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != Path) return false;
        Outcome<ClusterSettings> outcome = request.IsMethod("GET") ? await ReadAsync(request.Cancellation)
            : request.IsMethod("PATCH") ? await ChangeAsync(request) : StatusErrors.MethodNotAllowed;
        if (!outcome.TryGet(out ClusterSettings? settings, out StatusError? error))
        {
            await request.RefuseAsync(error);
            return true;
        }
        await request.AnswerLineAsync(200, new JsonObject
        {
            ["chosen"] = DeepJson.Parse(settings.ToJson()),
            ["problems"] = new JsonArray([.. settings.Problems.Select(problem => (JsonNode)problem)]),
        });
        return true;
    }

    private async ValueTask<Outcome<ClusterSettings>> ReadAsync(CancellationToken cancellation) =>
        (await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error) ? StoredSettings.Read(at) : error;

    private async ValueTask<Outcome<ClusterSettings>> ChangeAsync(ApiRequest request)
    {
        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? body, out StatusError? error)) return error;
        if (!ChangesOf(body).TryGet(out List<(Setting Setting, string? Text)>? changes, out error)) return error;
        for (int attempt = 0; attempt <= limits.ConflictRetries; attempt++)
        {
            if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out error)) return error;
            ClusterSettings? settings = StoredSettings.Read(at);
            if (settings.IsInherited)
            {
                return StatusErrors.BadRequest("a queen of an earlier release would ignore the settings; upgrade all queens first");
            }
            if (!Changed(settings, changes).TryGet(out settings, out error)) return error;
            string? address = changes.FindLast(change => change.Setting == SettingTable.IngressAddress).Text;
            string? conflict = address is null or "" ? null : AddressUse.FindConflict(storage, served.Current, at, address);
            if (conflict is not null) return StatusErrors.BadRequest(conflict);
            var write = new TxnOperation(
                [ObjectStorage.Unchanged(HiveKeys.Settings, at.Get(StoredSettings.Key)?.ModRevision ?? Revision.Zero)],
                [new PutOperation(StoredSettings.Key, settings.ToJson())], []);
            var command = new MutateCommand(write) { IsEssential = true, Author = request.Author };
            Outcome<ApplyResult> applied = await store.MutateAsync(command, request.Cancellation);
            if (!ObjectWriter.Committed(applied).TryGet(out Revision? revision, out error)) return error;
            if (revision is not null) return settings;
        }
        return StatusErrors.Unavailable("too many others change the settings at the same time; try again");
    }

    private Outcome<ClusterSettings> Changed(ClusterSettings before, List<(Setting Setting, string? Text)> changes)
    {
        ClusterSettings after = ClusterDomains.KeepFormer(
            before, changes.Aggregate(before, (settings, change) => settings.With(change.Setting, change.Text)));
        Service? service = storage.Find<Service>(storage.Local, DnsService.Namespace, DnsService.Name)?.Value;
        IPAddress[] servers = DnsService.AddressesOf(service, clusterDns);
        IEnumerable<string> ConflictsOf(ClusterSettings settings) => servers.SelectMany(server => DnsConflicts.Of(settings, server));

        // A conflict that was written through the etcd port must not block other changes.
        return ConflictsOf(after).Except(ConflictsOf(before)).FirstOrDefault() is { } conflict
            ? StatusErrors.BadRequest(conflict)
            : after;
    }

    private static Outcome<List<(Setting Setting, string? Text)>> ChangesOf(byte[] body)
    {
        var changes = new List<(Setting, string?)>();
        try
        {
            using var document = DeepJson.Document(body);
            foreach (JsonProperty change in document.RootElement.EnumerateObject())
            {
                if (SettingTable.Find(change.Name) is not { } setting) return StatusErrors.BadRequest(SettingTable.Unknown(change.Name));
                string? text = change.Value.GetString();
                if (text is not null && setting.Check(text) is { } problem) return StatusErrors.BadRequest(problem);
                changes.Add((setting, text));
            }
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return StatusErrors.BadRequest("the body must be a JSON object whose values are strings or null");
        }
        return changes;
    }
}
