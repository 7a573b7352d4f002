using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Hive.TestKit;

/// <summary>
/// Makes calls from inside another network namespace, like a program in a pod or on another
/// machine.
/// </summary>
public static partial class Inside
{
    private const int NetworkNamespace = 0x40000000;
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(3);

    /// <summary>A wait asks again, so it gives up early. A single call must outlast a busy machine.</summary>
    private static TimeSpan AnswerLimit => Poll.IsAsking ? Silence : Poll.Limit;

    /// <summary>
    /// Whether the kernel completes the handshake in time. The limit can be short, because it does
    /// not include the time until a busy thread pool completes the task.
    /// </summary>
    public static bool Connects(TcpClient client, IPAddress address, int port, TimeSpan limit)
    {
        Task connecting = client.ConnectAsync(address, port);
        if (connecting.Wait(limit)) return true;
        bool hasEnded = client.Client.Poll(0, SelectMode.SelectWrite);
        return hasEnded && connecting.Wait(Poll.Limit);
    }

    /// <summary>The body of an HTTP response, or the error.</summary>
    public static string Get(string place, string address, int port, string path = "/", bool mayBeSilent = false) => Run(place, () =>
    {
        int limit = (int)(mayBeSilent ? Silence : AnswerLimit).TotalMilliseconds;
        using var client = new TcpClient { SendTimeout = limit, ReceiveTimeout = limit };
        if (!Connects(client, IPAddress.Parse(address), port, Silence)) return "no answer";
        NetworkStream stream = client.GetStream();
        stream.Write(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n"));
        string all = new StreamReader(stream).ReadToEnd();
        int body = all.IndexOf("\r\n\r\n", StringComparison.Ordinal);
        return body < 0 ? "no HTTP answer" : all[(body + 4)..].Trim();
    });

    /// <summary>The addresses of a name in one family, from a DNS server over UDP.</summary>
    public static string Resolve(string place, string server, string name, AddressFamily family = AddressFamily.InterNetwork) =>
        Run(place, () =>
        {
            var question = new List<byte> { 1, 2, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0 };
            foreach (string label in name.Split('.')) question.AddRange([(byte)label.Length, .. Encoding.ASCII.GetBytes(label)]);
            (byte type, int size) = family == AddressFamily.InterNetwork ? ((byte)1, 4) : ((byte)28, 16);
            question.AddRange([0, 0, type, 0, 1]);
            using var socket = new Socket(IPAddress.Parse(server).AddressFamily, SocketType.Dgram, ProtocolType.Udp)
            {
                ReceiveTimeout = (int)AnswerLimit.TotalMilliseconds,
            };
            socket.Connect(IPAddress.Parse(server), 53);
            socket.Send([.. question]);
            byte[] answer = new byte[512];
            int length = socket.Receive(answer);
            int count = answer[7];
            // Each record has 12 bytes and then the address.
            return string.Join(' ', Enumerable.Range(0, count)
                .Select(i => new IPAddress(answer.AsSpan(question.Count + (12 + size) * i + 12, size))).Select(a => a.ToString()))
                + (length < question.Count ? " cut" : "");
        });

    /// <summary>Connects to an address, which must not be a name.</summary>
    public static async Task<Socket> ConnectAsync(string place, DnsEndPoint to, CancellationToken cancellation)
    {
        IPAddress address = IPAddress.Parse(to.Host);
        Socket? socket = null;
        string problem = Run(place, () =>
        {
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            return "";
        });
        if (socket is null) throw new IOException(problem);
        try
        {
            await socket.ConnectAsync(address, to.Port, cancellation);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// The result of the call, or the error. Sockets that the call creates stay in the namespace.
    /// </summary>
    public static string Run(string place, Func<string> call)
    {
        string answer = "";
        var thread = new Thread(() =>
        {
            try
            {
                using SafeFileHandle file = File.OpenHandle(place);
                if (Enter(file, NetworkNamespace) != 0) throw new IOException($"setns: {Marshal.GetLastPInvokeErrorMessage()}");
                answer = call();
            }
            catch (Exception failure) when (failure is IOException or SocketException or AggregateException)
            {
                answer = failure.GetBaseException().Message;
            }
        });
        thread.Start();
        thread.Join();
        return answer;
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int Enter(SafeFileHandle file, int type);
}
