using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Admission;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Webhooks;

/// <summary>
/// Shows requests to webhooks and policies whose body is not the object itself: connections
/// into pods (operation CONNECT), bindings, evictions and requests for tokens.
/// </summary>
public sealed class RequestReviews(ObjectStorage storage, StoreClient store, WebhookAdmission admission, TimeProvider time)
{
    /// <summary>Judges a connection into a pod or a Service. Returns null if it is allowed.</summary>
    public ValueTask<StatusError?> ConnectAsync(ResourceCall call) => ShowAsync(call, call.Name, OptionsOf(call), dryRun: false);

    /// <summary>
    /// Judges a binding or an eviction of the named pod, or a token for the named service account.
    /// Returns null if it is allowed.
    /// </summary>
    public ValueTask<StatusError?> CreateAsync(ResourceCall call, string name, HiveObject body, bool dryRun) =>
        ShowAsync(call, name, RequestDocument.Of(body with { Metadata = body.Metadata with { Name = name, Namespace = call.Namespace } }),
            dryRun);

    private async ValueTask<StatusError?> ShowAsync(ResourceCall call, string name, RequestDocument body, bool dryRun)
    {
        if (!(await store.FreshAsync(call.Cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        HiveObject target = call.Kind.Blank() with { Metadata = new ObjectMeta { Name = name, Namespace = call.Namespace } };
        var shown = new AdmissionCall(
            call.Kind, null, target, call.Subresource, call.Request.User.AsWriter(), new SnapshotReader(storage, at),
            store.Identifiers.Uid(), Time.From(time.GetUtcNow()))
        { Body = body, DryRun = dryRun, Options = WriteOptions.Shown(call.Request.Query) };
        var refused = StatusError.From(await admission.CheckAsync(shown, call.Cancellation));
        foreach (string warning in shown.Warnings.Distinct()) call.Request.Warn(warning);
        foreach (var (annotation, text) in shown.Annotations) call.Request.Annotations[annotation] = text;
        return refused;
    }

    /// <summary>
    /// Converts the options of a connection from the query to the document that webhooks of Kubernetes
    /// expect.
    /// </summary>
    private static RequestDocument OptionsOf(ResourceCall call)
    {
        QueryParameters query = call.Request.Query;
        string kind = call.Subresource switch
        {
            "exec" => "PodExecOptions",
            "attach" => "PodAttachOptions",
            "portforward" => "PodPortForwardOptions",
            _ => $"{call.Kind.Kind}ProxyOptions",
        };
        var options = new JsonObject { ["kind"] = kind, ["apiVersion"] = "v1" };
        if (call.Subresource is "exec" or "attach")
        {
            foreach (string stream in (string[])["stdin", "stdout", "stderr", "tty"])
            {
                if (query.Flag(stream)) options[stream] = true;
            }
            if (query.Text("container") is { Length: > 0 } container) options["container"] = container;
        }
        if (call.Subresource == "exec") options["command"] = new JsonArray([.. query.All("command").Select(part => (JsonNode)part)]);
        if (call.Subresource == "portforward" && query.Has("ports"))
        {
            IEnumerable<string> ports = query.All("ports").SelectMany(list => list.Split(',')).Where(port => ushort.TryParse(port, out _));
            options["ports"] = new JsonArray([.. ports.Select(port => (JsonNode)int.Parse(port, CultureInfo.InvariantCulture))]);
        }
        if (call.Subresource == "proxy" && call.Request.Target?.Rest is { Length: > 0 } path) options["path"] = "/" + path;
        return new RequestDocument(AdmissionOperation.CONNECT, "v1", kind, options);
    }
}
