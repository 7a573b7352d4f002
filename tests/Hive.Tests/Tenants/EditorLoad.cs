using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.Tests.Tenants;

/// <summary>Sends inputs to the queens of a test's cluster, and counts the answers.</summary>
internal sealed class EditorLoad(HttpClient client)
{
    /// <summary>Stands for the status of a request whose connection broke. A queen may close it in a body that it refuses.</summary>
    public const int Broken = 0;

    private readonly ConcurrentDictionary<Uri, string> _branches = new();

    public ConcurrentDictionary<(string Request, int Code), int> Answers { get; } = new();

    /// <summary>A revision at which the changed objects exist.</summary>
    public string Revision { get; set; } = "1";

    /// <summary>Goes through the inputs again and again. The last request is abandoned.</summary>
    public async Task RepeatAsync(Uri queen, Input[] inputs, CancellationToken stop)
    {
        try
        {
            for (int at = 0; ; at++) await InsistAsync(queen, inputs[at % inputs.Length], stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The time is over.
        }
    }

    /// <summary>Repeats a request that a busy queen has turned away, or that met an election.</summary>
    public async Task<int> InsistAsync(Uri queen, Input input, CancellationToken stop = default)
    {
        int code = Broken;
        await Poll.UntilAsync(async () =>
        {
            code = await SendAsync(queen, input, stop);
            return code is not (429 or 503 or 504);
        }, $"an answer to {input.Method} {input.Path}", Tool.Timeout);
        return code;
    }

    public async Task<int> SendAsync(Uri queen, Input input, CancellationToken stop = default)
    {
        stop.ThrowIfCancellationRequested();
        string path = input.Path.Replace("REVISION", Revision, StringComparison.Ordinal)
            .Replace("BRANCH", _branches.GetValueOrDefault(queen, "nothing"), StringComparison.Ordinal);
        using var request = new HttpRequestMessage(new HttpMethod(input.Method), new Uri(queen, path));
        request.Headers.Accept.ParseAdd(input.Accept);
        if (input.Body is { } body) request.Content = new ByteArrayContent(body) { Headers = { ContentType = new(input.Type) } };
        int code = await ReadAsync(queen, request, stop);
        Answers.AddOrUpdate(($"{input.Method} {input.Path.Split('?')[0]}", code), 1, (_, count) => count + 1);
        return code;
    }

    private async Task<int> ReadAsync(Uri queen, HttpRequestMessage request, CancellationToken stop)
    {
        try
        {
            using HttpResponseMessage answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
            bool isBranch = answer.IsSuccessStatusCode && request.RequestUri!.AbsolutePath == "/branches";
            if (isBranch) _branches[queen] = $"{JsonNode.Parse(await answer.Content.ReadAsStringAsync(stop))!["name"]}";
            else await answer.Content.CopyToAsync(Stream.Null, stop);
            return (int)answer.StatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            return Broken;
        }
    }
}
