using System.Globalization;
using System.Text;

namespace Hive.Network.Tests.Ingresses;

/// <summary>The head of a message of HTTP/1, and the stream that has its body.</summary>
internal sealed record RawMessage(string[] FirstLine, Dictionary<string, string> Headers, Stream Rest)
{
    public static async Task<RawMessage> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        var message = new RawMessage((await LineAsync(stream, cancellation)).Split(' '), [], stream);
        while ((await LineAsync(stream, cancellation)).Split(':', 2) is [var written, var text])
        {
            (string name, string value) = (written.ToLowerInvariant(), text.Trim(' '));
            // Only cookies change their meaning when their lines are joined.
            if (!message.Headers.TryAdd(name, value)) message.Headers[name] += (name == "set-cookie" ? " & " : ", ") + value;
        }
        return message;
    }

    /// <summary>Returns null if only the end of the connection can end the body.</summary>
    public async Task<string?> BodyAsync(CancellationToken cancellation)
    {
        if (Headers.TryGetValue("content-length", out string? length))
        {
            return await TakeAsync(int.Parse(length, CultureInfo.InvariantCulture), cancellation);
        }
        if (!Headers.ContainsKey("transfer-encoding")) return null;
        var body = new StringBuilder();
        for (int size = -1; size != 0; await LineAsync(Rest, cancellation))
        {
            string line = await LineAsync(Rest, cancellation);
            if (line.Length == 0) return $"{body} (cut off before its last chunk)";
            size = Convert.ToInt32(line, 16);
            body.Append(await TakeAsync(size, cancellation));
        }
        return body.ToString();
    }

    /// <summary>Returns fewer bytes if the connection ends.</summary>
    public async Task<string> TakeAsync(int count, CancellationToken cancellation)
    {
        byte[] bytes = new byte[count];
        return Encoding.Latin1.GetString(bytes, 0, await Rest.ReadAtLeastAsync(bytes, count, throwOnEndOfStream: false, cancellation));
    }

    private static async Task<string> LineAsync(Stream stream, CancellationToken cancellation)
    {
        var line = new StringBuilder();
        byte[] next = new byte[1];
        while (await stream.ReadAsync(next, cancellation) == 1 && next[0] != '\n') line.Append((char)next[0]);
        return line.ToString().TrimEnd('\r');
    }
}
