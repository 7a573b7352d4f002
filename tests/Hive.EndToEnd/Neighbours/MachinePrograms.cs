using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Neighbours;

/// <summary>Stands for SSH on two ports of the machine, for a connection that the machine opens, and for a receiver of alerts.</summary>
internal sealed class MachinePrograms(Site site) : IAsyncDisposable
{
    /// <summary>The kernel may choose such a port for any outgoing connection.</summary>
    public const int SourcePort = 51_413;

    public const int AlertPort = 9093;
    public static readonly int[] SshPorts = [22, 2222];

    private const int OutsidePort = 8443;
    private readonly List<MockServer> _servers = [];

    public ConcurrentQueue<string> Alerts { get; } = [];

    public void Start()
    {
        foreach (int port in SshPorts)
        {
            Serve(1, IPAddress.Any, port, (caller, closing) => MockHttp.AnswerAsync(caller, "200 OK", "ssh", closing));
        }
        Serve(1, IPAddress.Loopback, AlertPort, async (caller, closing) =>
            Alerts.Enqueue(await MockHttp.AnswerAsync(caller, "200 OK", "", closing)));
        Serve(Site.Client, IPAddress.Any, OutsidePort, (_, _) => Task.CompletedTask);
    }

    /// <summary>Returns null if the machine's ports and connections work.</summary>
    public string? FindFailure()
    {
        foreach (int port in SshPorts)
        {
            string answer = Inside.Get(site.Place(Site.Client), Site.Address(1), port);
            if (answer != "ssh") return $"the machine's port {port} answers: {answer}";
        }
        string problem = Inside.Run(site.Place(1), () =>
        {
            using var client = new TcpClient(new IPEndPoint(IPAddress.Any, SourcePort)) { LingerState = new LingerOption(true, 0) };
            return Inside.Connects(
                client, IPAddress.Parse(Site.Address(Site.Client)), OutsidePort, TimeSpan.FromSeconds(10)) ? "" : "timeout";
        });
        return problem.Length == 0 ? null : $"the machine's connection from its port {SourcePort} fails: {problem}";
    }

    public async ValueTask DisposeAsync()
    {
        foreach (MockServer server in _servers) await server.DisposeAsync();
    }

    private void Serve(int machine, IPAddress address, int port, MockServer.Handler handler)
    {
        string problem = Inside.Run(site.Place(machine), () =>
        {
            _servers.Add(MockServer.Tcp(new IPEndPoint(address, port), handler));
            return "";
        });
        Xunit.Assert.Empty(problem);
    }
}
