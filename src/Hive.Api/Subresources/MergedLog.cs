using System.Net;
using System.Text.Json;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Subresources;

/// <summary>
/// GET pods/NAME/log?merged=true: the lines of present and former pods from all nodes, sorted by time.
/// The name <c>-</c> means all pods that <c>labelSelector</c> matches. The rights are those for any log.
/// </summary>
public sealed class MergedLog(ObjectStorage storage, StoreClient store, DroneDialer dialer, ApiLimits limits)
{
    /// <summary>Each request holds a whole window in memory.</summary>
    private const int MostRequests = 4, MostOfNamespace = 2, NodesAtOnce = 16;

    private static readonly string[] Passed = ["labelSelector", "container", "tailLines", "sinceSeconds", "sinceTime"];
    private static readonly string[] Refused = ["follow", "previous", "limitBytes"];

    /// <summary>The namespace of each running request.</summary>
    private readonly List<string> _running = [];

    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        QueryParameters query = call.Request.Query;
        if (Refused.FirstOrDefault(query.Has) is { } refused) return StatusErrors.BadRequest($"a merged log does not take {refused}");
        if (!LabelQuery.TryParse(query.Text("labelSelector"), out _, out string problem)) return StatusErrors.BadRequest(problem);
        if (!query.Number("tailLines").TryGet(out long? tail, out StatusError? error)) return error;
        if (!(await store.FreshAsync(call.Cancellation)).TryGet(out StoreSnapshot? now, out error)) return error;
        if (PathOf(call, now) is not { } path) return call.NotFound();
        if (!TryEnter(call.Namespace)) return StatusErrors.Overloaded;
        try
        {
            var merged = new Merged(new LogWindow(tail));
            var pace = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = call.Cancellation };
            await Parallel.ForEachAsync(storage.Scan<Node>(now, ""), pace, async (node, cancellation) =>
            {
                string? lack = await ReadAsync(node, path, merged, cancellation);
                if (lack is not null) merged.Note($"the lines of the node {node.Name} are missing: {lack}");
            });
            await call.Request.AnswerJsonAsync(200, merged.ToJson());
            return null;
        }
        finally
        {
            lock (_running) _running.Remove(call.Namespace);
        }
    }

    private bool TryEnter(string space)
    {
        lock (_running)
        {
            if (_running.Count == MostRequests || _running.Count(other => other == space) == MostOfNamespace) return false;
            _running.Add(space);
            return true;
        }
    }

    /// <summary>The question for the drones. Returns null if the caller's namespace does not exist.</summary>
    private string? PathOf(ResourceCall call, StoreSnapshot now)
    {
        QueryParameters query = call.Request.Query;
        IEnumerable<string> pairs = Passed.Where(query.Has).Select(name => $"{name}={Uri.EscapeDataString(query.Text(name))}");
        string path = $"/mergedLogs/{Uri.EscapeDataString(call.Namespace)}/{Uri.EscapeDataString(call.Name)}?{string.Join('&', pairs)}";
        if (Names.Label(call.Namespace) is not null || Names.PathSegment(call.Name) is not null) return null;
        if (call.Request.Permit?.OldestRevision() == 0) return path;

        // An earlier namespace of this name may have belonged to others.
        Time? created = storage.Find<Namespace>(now, "", call.Namespace)?.Value.Metadata.CreationTimestamp;
        return created is null ? null : $"{path}&createdSince={Uri.EscapeDataString($"{created}")}";
    }

    /// <summary>Adds the lines of one node. Returns null, or why they cannot be read.</summary>
    private async Task<string?> ReadAsync(Node node, string path, Merged merged, CancellationToken cancellation)
    {
        const string Silent = "its drone does not answer";
        bool isLost = node.Status.Conditions.Find(NodeConditionType.Ready)?.Status == ConditionStatus.Unknown;
        if (isLost || DroneAddress.Of(node) is not { } drone) return Silent;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(limits.DroneTimeout);
        try
        {
            using HttpResponseMessage answer = await dialer.SendAsync(HttpMethod.Get, drone, path, null, limit.Token);
            if (answer.StatusCode == HttpStatusCode.NotFound) return "its drone is of an earlier release";
            if (!answer.IsSuccessStatusCode) return await PodLocator.WordsAsync(answer, limit.Token);
            if (answer.Headers.Contains(LogWindow.CutHeader)) merged.Note(Merged.CutNote);
            using var reader = new StreamReader(await answer.Content.ReadAsStreamAsync(limit.Token));
            while (await reader.ReadLineAsync(limit.Token) is { } text && PodLogLine.Parse(text) is { } line) merged.Add(line);
            return null;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested
            && failure is HttpRequestException or IOException or OperationCanceledException)
        {
            return Silent;
        }
    }

    /// <summary>The answer, to which several nodes add at once.</summary>
    private sealed class Merged(LogWindow window)
    {
        public const string CutNote = "older lines are left out, because an answer has at most 2 MiB. Name one pod or container";

        private readonly SortedSet<string> _notes = new(StringComparer.Ordinal);

        public void Add(PodLogLine line)
        {
            lock (_notes) window.Add(line);
        }

        public void Note(string text)
        {
            lock (_notes) _notes.Add(text);
        }

        public ReadOnlyMemory<byte> ToJson()
        {
            if (window.IsCut) Note(CutNote);
            var bytes = new System.Buffers.ArrayBufferWriter<byte>();
            using var json = new Utf8JsonWriter(bytes, HiveJson.WriterOptions);
            json.WriteStartObject();
            json.WriteStartArray("notes");
            foreach (string note in _notes) json.WriteStringValue(note);
            json.WriteEndArray();
            json.WriteStartArray("lines");
            foreach (PodLogLine line in window.Lines)
            {
                json.WriteStartObject();
                json.WriteString("time", line.Time.UtcDateTime);
                json.WriteString("pod", line.Pod);
                json.WriteString("container", line.Container);
                json.WriteString("text", line.Text);
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
            json.Flush();
            return bytes.WrittenMemory;
        }
    }
}
