using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Hive.EndToEnd.World;

/// <summary>Runs a statement in PostgreSQL without psql, for waits. The server must trust the user <c>postgres</c>.</summary>
public static class Postgres
{
    private const int HeadBytes = 5;

    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(3);

    /// <returns>The number of rows that it has selected. Null if it has failed, or if its outcome is unknown.</returns>
    public static async Task<int?> TryAsync(EndPoint server, string statement)
    {
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        using CancellationTokenSource connecting = new(ConnectLimit), limit = new(Poll.Limit);
        try
        {
            await socket.ConnectAsync(server, connecting.Token);
            await using var stream = new NetworkStream(socket);
            // The first four bytes are the protocol's version, 3.0.
            await stream.WriteAsync(Message("", "\0\u0003\0\0user\0postgres\0\0"), limit.Token);
            if (await ReadRowsAsync(stream, limit.Token) is null) return null;
            await stream.WriteAsync(Message("Q", statement + "\0"), limit.Token);
            return await ReadRowsAsync(stream, limit.Token);
        }
        catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private static byte[] Message(string type, string content)
    {
        byte[] body = Encoding.UTF8.GetBytes(content), length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, sizeof(int) + body.Length);
        return [.. Encoding.ASCII.GetBytes(type), .. length, .. body];
    }

    /// <summary>Counts the DataRow messages (D) until ReadyForQuery (Z). Returns null after an ErrorResponse (E).</summary>
    private static async Task<int?> ReadRowsAsync(Stream stream, CancellationToken cancellation)
    {
        byte[] head = new byte[HeadBytes];
        int rows = 0;
        do
        {
            await stream.ReadExactlyAsync(head, cancellation);
            await stream.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1)) - sizeof(int)], cancellation);
            if (head[0] == 'E') return null;
            if (head[0] == 'D') rows++;
        }
        while (head[0] != 'Z');
        return rows;
    }
}
