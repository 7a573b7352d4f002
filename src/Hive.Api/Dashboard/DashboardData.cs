using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Dashboard;

/// <summary>
/// Data for the dashboard that the Kubernetes API does not provide: the store's keys,
/// and manifests converted to JSON.
/// </summary>
internal sealed class DashboardData(IQueen queen, ApiLimits limits) : IEndpoint
{
    private const int KeysAtOnce = 200;

    /// <summary>Longer values are truncated in the dashboard. etcdctl shows them completely.</summary>
    private const int ShownBytes = 16 * 1024;

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        switch (request.Path)
        {
            case "/hive/v1/keys" when request.IsMethod("GET"):
                await request.AnswerLineAsync(200, Keys(request.Query.Text("prefix")));
                return true;
            case "/hive/v1/manifests" when request.IsMethod("POST"):
                if (!(await ReadManifestsAsync(request)).TryGet(out JsonObject? list, out StatusError? error))
                {
                    await request.RefuseAsync(error);
                }
                else await request.AnswerLineAsync(200, list);
                return true;
            default:
                return false;
        }
    }

    private JsonObject Keys(string prefix)
    {
        byte[] from = prefix.Length == 0 ? [0] : KeySpace.Bytes(prefix);
        var keys = new JsonArray();
        foreach (KeyValue pair in queen.Store.Snapshot().Scan(from, prefix.Length == 0 ? default : KeySpace.End(from)))
        {
            if (keys.Count == KeysAtOnce) return new JsonObject { ["keys"] = keys, ["more"] = true };
            keys.Add((JsonNode)new JsonObject
            {
                ["key"] = Encoding.UTF8.GetString(pair.Key.Span),
                ["revision"] = pair.ModRevision.Value,
                ["value"] = Encoding.UTF8.GetString(pair.Value.Span[..Math.Min(pair.Value.Length, ShownBytes)]),
            });
        }
        return new JsonObject { ["keys"] = keys, ["more"] = false };
    }

    /// <summary>Converts all documents of a YAML text, so that the browser needs no YAML parser.</summary>
    private async ValueTask<Outcome<JsonObject>> ReadManifestsAsync(ApiRequest request)
    {
        Outcome<byte[]> body = await request.ReadBodyAsync();
        if (!body.TryGet(out byte[]? bytes, out StatusError? error)) return error;
        return PastedManifests.Read(bytes, limits with { YamlNodes = Math.Min(limits.YamlNodes, request.Account.MostValues) });
    }
}
