using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.TestKit;

namespace Hive.EndToEnd.Entrances;

/// <summary>One way on which a caller reaches the cluster.</summary>
/// <param name="Place">The file of the caller's network namespace.</param>
internal sealed record Entrance(string Name, string Place, string Address, int Port = 80)
{
    public const string NoAnswer = "no answer";

    /// <summary>The proxy has reached no pod, with the status 502 or 504.</summary>
    public const string NoPod = "no pod";

    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(3);

    /// <summary>The caller's own address. Null lets its kernel choose.</summary>
    public string? Source { get; init; }

    /// <summary>The visitor for whom a trusted proxy calls.</summary>
    public string? Visitor { get; init; }

    /// <summary>Runs on the caller's thread between the handshake and the request.</summary>
    public Action? BeforeRequest { get; init; }

    /// <summary>The last answer in full, or the error.</summary>
    public string LastAnswer { get; private set; } = "";

    /// <summary>Returns the name of the pod that answers, the status of a refusal, or <see cref="NoAnswer"/>.</summary>
    public Task<string> AskAsync(string host) => Task.Factory.StartNew(
        () => Read(Inside.Run(Place, () => Exchange(host))),
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private string Read(string answer)
    {
        LastAnswer = answer;
        if (answer.Split("\r\n\r\n", 2) is not [var head, var body] || head.Split(' ') is not [_, var status, ..]) return NoAnswer;
        if (status is "502" or "504") return NoPod;
        return status == "200" ? body.Trim() : status;
    }

    private string Exchange(string host)
    {
        using var client = new TcpClient(new IPEndPoint(IPAddress.Parse(Source ?? "0.0.0.0"), 0));
        client.ReceiveTimeout = (int)(2 * Silence).TotalMilliseconds;
        if (!Inside.Connects(client, IPAddress.Parse(Address), Port, Silence)) return NoAnswer;
        BeforeRequest?.Invoke();
        string forwarded = Visitor is null ? "" : $"X-Forwarded-For: {Visitor}\r\n";
        NetworkStream stream = client.GetStream();
        stream.Write(Encoding.ASCII.GetBytes($"GET / HTTP/1.0\r\nHost: {host}\r\n{forwarded}\r\n"));
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
