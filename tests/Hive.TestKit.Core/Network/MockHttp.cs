using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Hive.TestKit;

/// <summary>HTTP/1.1 on a connection of a <see cref="MockServer"/>, with one request for each connection.</summary>
public static class MockHttp
{
    private const char TlsHandshake = '\u0016';

    /// <summary>Reads a request and answers it. A client that begins with TLS gets the status 400, as from a plain server.</summary>
    /// <returns>The lines of the request's head, an empty line and its body, with one character for each byte.</returns>
    public static async Task<string> AnswerAsync(Socket connection, string status, string body, CancellationToken closing)
    {
        await using var stream = new NetworkStream(connection);
        using var reader = new StreamReader(stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        string first = await ReadAsync(reader, 1, closing);
        bool isTls = first[0] == TlsHandshake;
        string request = isTls ? "" : first + await ReadRequestAsync(reader, closing);
        string head = $"HTTP/1.1 {(isTls ? "400 Bad Request" : status)}\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n";
        await stream.WriteAsync(Encoding.Latin1.GetBytes(head + body), closing);
        return request;
    }

    private static async Task<string> ReadRequestAsync(StreamReader reader, CancellationToken closing)
    {
        var head = new List<string>();
        while (await reader.ReadLineAsync(closing) is { Length: > 0 } line) head.Add(line);
        string? Header(string name) => head.Find(line => line.StartsWith(name + ':', StringComparison.OrdinalIgnoreCase))?.Split(':')[1];

        var request = new StringBuilder().AppendJoin('\n', head).Append("\n\n");
        if (Header("Transfer-Encoding") is null)
        {
            int length = int.Parse(Header("Content-Length") ?? "0", CultureInfo.InvariantCulture);
            return request.Append(await ReadAsync(reader, length, closing)).ToString();
        }
        for (int length = -1; length != 0; await reader.ReadLineAsync(closing))
        {
            string size = await reader.ReadLineAsync(closing) ?? throw new EndOfStreamException();
            length = int.Parse(size, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            request.Append(await ReadAsync(reader, length, closing));
        }
        return request.ToString();
    }

    private static async Task<string> ReadAsync(StreamReader reader, int length, CancellationToken closing)
    {
        char[] text = new char[length];
        return length == 0 || await reader.ReadBlockAsync(text, closing) == length ? new string(text) : throw new EndOfStreamException();
    }
}
