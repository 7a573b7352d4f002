using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Documents;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Tasks;

/// <summary>
/// <c>POST /submit_task</c>. The task is first written to the log, so that it survives a failure of
/// this queen, the leader or the drone. Then the caller waits until it is finished.
/// </summary>
public sealed class TaskEndpoint(IQueen queen, StoreClient store, ApiLimits limits, TimeProvider time) : IEndpoint
{
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path == "/do_task")
        {
            await AnswerAsync(request, 400, new JsonObject { ["result"] = "ERROR", ["reason"] = "in queen mode, not taking tasks" });
            return true;
        }
        if (request.Path != "/submit_task") return false;
        if (!request.IsMethod("POST"))
        {
            await AnswerAsync(request, 405, new JsonObject { ["result"] = "ERROR", ["reason"] = "submit_task accepts only POST" });
        }
        else await SubmitAsync(request);
        return true;
    }

    private async ValueTask SubmitAsync(ApiRequest request)
    {
        Outcome<string> text = await ReadTextAsync(request);
        if (!text.TryGet(out string? said, out StatusError? error))
        {
            await AnswerAsync(request, error.Code, new JsonObject { ["result"] = "ERROR", ["reason"] = error.Message });
            return;
        }
        if (!request.TryBecomeStream())
        {
            await AnswerAsync(request, 429, new JsonObject { ["result"] = "ERROR", ["reason"] = StatusErrors.Overloaded.Message });
            return;
        }
        string id = Guid.NewGuid().ToString("n");
        Outcome<TaskRecord?> ended = await RunAsync(id, said, request.Cancellation);
        if (!ended.TryGet(out TaskRecord? task, out error))
        {
            await AnswerAsync(request, error.Code, new JsonObject { ["result"] = "ERROR", ["reason"] = error.Message, ["task"] = id });
            return;
        }
        if (task is null)
        {
            await AnswerAsync(request, 202, new JsonObject
            {
                ["result"] = "PENDING",
                ["reason"] = "no drone has executed the task yet; it is stored and will be executed later",
                ["task"] = id,
            });
        }
        else if (task.Stage == nameof(TaskStage.Refused))
        {
            await AnswerAsync(request, 400, new JsonObject { ["result"] = "ERROR", ["reason"] = task.Reason, ["task"] = id });
        }
        else await AnswerAsync(request, 200, new JsonObject { ["result"] = "OK", ["drone"] = task.Drone, ["task"] = id });
    }

    private async ValueTask<Outcome<string>> ReadTextAsync(ApiRequest request)
    {
        Outcome<byte[]> body = await request.ReadBodyAsync();
        if (!body.TryGet(out byte[]? bytes, out StatusError? error)) return error;
        if (bytes.Length == 0) return StatusErrors.BadRequest("the body must be {\"text\":\"...\"}");
        if (!EndpointJson.Read<SubmitRequest>(bytes).TryGet(out SubmitRequest? submitted, out error)) return error;
        if (string.IsNullOrEmpty(submitted.Text)) return StatusErrors.BadRequest("text is missing or empty");
        if (Encoding.UTF8.GetByteCount(submitted.Text) > limits.TaskTextBytes) return StatusErrors.TooLarge(limits.TaskTextBytes);
        return submitted.Text;
    }

    /// <summary>Null if the task was not finished within the time-out.</summary>
    private async ValueTask<Outcome<TaskRecord?>> RunAsync(string id, string text, CancellationToken cancellation)
    {
        byte[] key = TaskRecord.Key(id);
        byte[] prefix = Encoding.UTF8.GetBytes(HiveKeys.Tasks);
        StoreError counted = queen.Store.Snapshot()
            .Range(new RangeQuery(prefix) { RangeEnd = KeySpace.End(prefix), CountOnly = true }, out RangeResult? present);
        if (counted == StoreError.None && present!.Count >= limits.PendingTasks) return StatusErrors.Overloaded;
        var record = TaskRecord.New(id, text, time.GetUtcNow().ToUnixTimeSeconds());
        Outcome<ApplyResult> written = await store.MutateAsync(
            new MutateCommand(new PutOperation(key, EndpointJson.Write(record))), cancellation);
        if (!written.TryGet(out ApplyResult? applied, out StatusError? error)) return error;
        return new Outcome<TaskRecord?>(await WaitAsync(key, applied.Revision, cancellation));
    }

    private async ValueTask<TaskRecord?> WaitAsync(byte[] key, Revision from, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(limits.TaskTimeout);
        var wake = new WakeSignal();
        using Watcher watcher = queen.Store.Watches.Open(new WatchQuery(key, Start: from), wake.Set);
        try
        {
            while (watcher.CompactedAt is null)
            {
                while (watcher.TryTake(limits.WatchTurnBytes, out WatchBatch? batch))
                {
                    foreach (StoreEvent change in batch.Changes.SelectMany(changes => changes.Events))
                    {
                        if (change.Kind == StoreEventKind.Delete) return null;
                        if (EndpointJson.Read<TaskRecord>(change.Kv.Value.Span).TryGet(out TaskRecord? record, out _) && record.IsOver)
                        {
                            return record;
                        }
                    }
                }
                await wake.WaitAsync(timeout.Token);
            }
            return null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private static ValueTask AnswerAsync<T>(ApiRequest request, int code, T answer) => request.AnswerLineAsync(code, answer);
}
