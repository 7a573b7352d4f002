using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>
/// Shows the drone's <see cref="HistoryMark"/> with each call, and passes the queen's mark to the
/// <see cref="HistoryWitness"/>. An answer from an earlier epoch becomes a refusal, so the caller asks the next queen.
/// </summary>
public sealed class HistoryHandler(HistoryWitness witness, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const string Problem = "this queen is from before the recovery or restore that this drone follows. "
        + "If no other queen is left, run 'hive recover' on its machine";

    /// <summary>The addresses whose last answer had a mark. These queens refuse a drone of a later epoch themselves.</summary>
    private readonly ConcurrentDictionary<string, bool> _hasGate = new(StringComparer.Ordinal);

    public static HistoryHandler Create(DroneOptions options) =>
        new(options.History, ClientHandlers.Create(new ClientCredentials(options.Authority, options.Certificate)));

    /// <summary>Returns the client for all calls of a drone.</summary>
    /// <param name="first">The number of the queen to begin with.</param>
    public static KubernetesClient CreateClient(DroneOptions options, int first = 0)
    {
        var pool = new QueenPool(options.Queens, Create(options), token: null, options.Clock, timeout: null, first);
        return new KubernetesClient(pool) { Superseded = () => options.History.Superseded };
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Uri queen = request.RequestUri!;
        // A queen of an earlier release would carry out the call, so it first gets one without an effect.
        if (witness.Mark.Epoch != default && !_hasGate.GetValueOrDefault(queen.Authority))
        {
            using var probe = new HttpRequestMessage(HttpMethod.Get, new Uri(queen, "/livez")) { Version = request.Version };
            using HttpResponseMessage? answer = await ExchangeAsync(probe, cancellationToken);
            if (answer is null) return Refusal();
        }
        return await ExchangeAsync(request, cancellationToken) ?? Refusal();
    }

    /// <summary>Returns null if the queen is of an earlier epoch.</summary>
    private async Task<HttpResponseMessage?> ExchangeAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        HistoryMark shown = witness.Mark;
        request.Headers.TryAddWithoutValidation(HistoryMark.Header, shown.ToString());
        HttpResponseMessage answer = await base.SendAsync(request, cancellation);
        answer.Headers.TryGetValues(HistoryMark.Header, out IEnumerable<string>? values);
        HistoryMark? told = HistoryMark.Parse(values?.FirstOrDefault());
        _hasGate[request.RequestUri!.Authority] = told is not null;
        if (witness.Hear(shown, told ?? default, answer.Headers.Contains(HistoryMark.ForkHeader))) return answer;
        answer.Dispose();
        return null;
    }

    private static HttpResponseMessage Refusal() => new(HttpStatusCode.ServiceUnavailable)
    {
        Headers = { RetryAfter = new RetryConditionHeaderValue(TimeSpan.FromSeconds(1)) },
        Content = new StringContent(new JsonObject { ["message"] = Problem }.ToJsonString()),
    };
}
