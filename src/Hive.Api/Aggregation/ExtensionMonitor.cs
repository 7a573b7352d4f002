using System.Collections.Immutable;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Primitives;
using Hive.Queen;

namespace Hive.Api.Aggregation;

/// <summary>
/// Checks regularly what each extension server serves. Every queen does this for its discovery
/// documents. The leader also writes whether the server is available.
/// </summary>
public sealed class ExtensionMonitor(
    IQueen queen, ExtensionServers servers, ExtensionClient client, ObjectWriter writer, ApiLimits limits, TimeProvider time)
{
    /// <summary>New or unavailable servers are checked more often.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(2), Later = TimeSpan.FromSeconds(15);

    private static readonly Caller Self = new("system:aggregator", [Caller.Masters, Caller.Authenticated]);

    private static WriteIntent Intent => WriteIntent.OfServer(Self, "hive-aggregator");

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            // A watcher of the store would be woken before the list is renewed, and could read the old one.
            Task changed = servers.Changed;
            IReadOnlyList<APIService> all = servers.All;
            ExtensionState[] states = await Task.WhenAll(all.Select(server => AskAsync(server, run.Cancellation)));
            servers.States = all.Zip(states).ToImmutableDictionary(each => each.First.Metadata.Name, each => each.Second);
            foreach ((APIService server, ExtensionState state) in all.Zip(states))
            {
                if (queen.Status is { IsLeader: true, Term: var term }) await ReportAsync(server, state, term, run);
            }
            bool allAnswer = states.All(state => state.Problem is null);
            await run.IdleAsync(WaitAsync(changed, allAnswer ? Later : Soon, run.Cancellation));
        }
    }

    private static async Task WaitAsync(Task changed, TimeSpan longest, CancellationToken cancellation) =>
        await changed.WaitAsync(longest, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<ExtensionState> AskAsync(APIService server, CancellationToken cancellation)
    {
        string path = $"/apis/{server.Spec.Group}/{server.Spec.Version}";
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(limits.DroneTimeout);
        try
        {
            if (!(await GetAsync(server, path, timeout.Token)).TryGet(out (int Code, byte[] Body) answer, out StatusError? error))
            {
                return Away(server, error.Code == 404 ? "ServiceNotFound" : "MissingEndpoints", error.Message);
            }
            if (answer.Code != 200) return Away(server, "FailedDiscoveryCheck", $"GET {path} was answered with {answer.Code}");
            Decoded<object> resources = BodyReader.Read(TypeSchema.Of(typeof(APIResourceList)), "v1", "APIResourceList", answer.Body,
                BodyFormat.Json, strict: false);
            if (!resources.Ok)
            {
                return Away(server, "FailedDiscoveryCheck", $"GET {path} was answered with no list of resources: {resources.Error}");
            }
            return new ExtensionState(server.Metadata.Uid, "Passed", null, (APIResourceList)resources.Value,
                await SchemaHashAsync(server, path, timeout.Token));
        }
        catch (Exception failed) when (failed is HttpRequestException or IOException
            || (failed is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return Away(server, "FailedDiscoveryCheck",
                $"failing or missing response to GET {path}: {(failed.InnerException ?? failed).Message}");
        }
    }

    private async Task<Outcome<(int Code, byte[] Body)>> GetAsync(APIService server, string path, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, ExtensionClient.AddressOf(server, path));
        request.Headers.Accept.ParseAdd(MediaTypes.Json);
        if (!(await client.SendAsync(server, request, Self, cancellation)).TryGet(out HttpResponseMessage? answer, out StatusError? error))
        {
            return error;
        }
        using (answer)
        {
            await answer.Content.LoadIntoBufferAsync(limits.BodyBytes, cancellation);
            return ((int)answer.StatusCode, await answer.Content.ReadAsByteArrayAsync(cancellation));
        }
    }

    /// <summary>Empty if the server has no schema of version 3.</summary>
    private async Task<string> SchemaHashAsync(APIService server, string path, CancellationToken cancellation)
    {
        if (!(await GetAsync(server, "/openapi/v3", cancellation)).TryGet(out (int Code, byte[] Body) answer, out _) || answer.Code != 200)
        {
            return "";
        }
        string address;
        try
        {
            address = (string?)DeepJson.Parse(answer.Body)?["paths"]?[path[1..]]?["serverRelativeURL"] ?? "";
        }
        catch (Exception malformed) when (malformed is System.Text.Json.JsonException or InvalidOperationException)
        {
            return "";
        }
        int hash = address.IndexOf("hash=", StringComparison.Ordinal);
        return hash < 0 ? "" : address[(hash + "hash=".Length)..];
    }

    private static ExtensionState Away(APIService server, string reason, string problem) =>
        new(server.Metadata.Uid, reason, problem, new APIResourceList());

    /// <summary>Writes a server's availability. A failed write is repeated after the next check.</summary>
    private async Task ReportAsync(APIService server, ExtensionState state, Term term, LoopRun run)
    {
        string status = state.Problem is null ? ConditionStatus.True : ConditionStatus.False,
            message = state.Problem ?? "all checks passed";
        APIServiceCondition? old = server.Status.Conditions.FirstOrDefault(
            condition => condition.Type == APIServiceConditionType.Available);
        if (old is not null && old.Status == status && old.Reason == state.Reason && old.Message == message) return;
        var condition = new APIServiceCondition
        {
            Type = APIServiceConditionType.Available,
            Status = status,
            Reason = state.Reason,
            Message = message,
            LastTransitionTime = old?.Status == status ? old.LastTransitionTime : Time.From(time.GetUtcNow()),
        };
        WriteIntent intent = Intent with { Term = term };
        var written = await writer.UpdateAsync(KindOf<APIService>.Definition, "", server.Metadata.Name, "status", intent, current =>
        {
            var present = (APIService)current;
            return present with
            {
                Status = present.Status with
                {
                    Conditions = [.. present.Status.Conditions.Where(one => one.Type != condition.Type), condition],
                },
            };
        }, run.Cancellation);
        run.FailIfRefused(written.Error);
    }
}
