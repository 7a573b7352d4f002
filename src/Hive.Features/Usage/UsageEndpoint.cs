using System.Text.Json.Nodes;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;

namespace Hive.Features.Usage;

/// <summary><c>GET /hive/v1/usage</c>: the last day of a chart, for a caller who may list its present values.</summary>
internal sealed class UsageEndpoint(UsageRecorder recorder, ObjectStorage storage, Authorizer authorizer) : IEndpoint
{
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != "/hive/v1/usage") return false;
        if (Read(request).TryGet(out JsonObject? answer, out StatusError? error)) await request.AnswerLineAsync(200, answer);
        else await request.RefuseAsync(error);
        return true;
    }

    private Outcome<JsonObject> Read(ApiRequest request)
    {
        var subject = new UsageSubject(request.Query.Text("namespace"), request.Query.Text("kind"), request.Query.Text("name"));
        if (subject.Kind.Length == 0) return StatusErrors.BadRequest("kind is missing: use Node, Pod or the kind of a workload");
        string resource = subject is { Kind: "Node", Namespace: "" } ? "nodes" : "pods";
        if (!authorizer.Decide(request.User, new AccessRequest("list", "metrics.k8s.io", resource, "", subject.Namespace, "")).Allowed)
        {
            return new StatusError(403, "Forbidden", $"past usage needs the right to list {resource}.metrics.k8s.io");
        }
        // An earlier namespace of this name may have belonged to somebody else.
        long oldest = subject.Namespace.Length == 0 ? 0 : FoundingOf(subject.Namespace);
        IEnumerable<JsonObject> samples = recorder.Read(subject).Where(sample => sample.Second >= oldest)
            .Select(sample => new JsonObject { ["at"] = sample.Second * 1000L, ["cpu"] = sample.Cores, ["memory"] = sample.Bytes });
        return new JsonObject { ["samples"] = new JsonArray([.. samples]) };
    }

    private long FoundingOf(string space) =>
        storage.Find<Namespace>(storage.Local, "", space)?.Value.Metadata.CreationTimestamp?.UnixSeconds ?? long.MaxValue;
}
