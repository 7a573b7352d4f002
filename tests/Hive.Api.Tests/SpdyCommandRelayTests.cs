using System.IO.Pipelines;
using System.Text;
using Hive.Api.Tunnels;
using Hive.Platform;
using Xunit;

namespace Hive.Api.Tests;

public sealed class SpdyCommandRelayTests
{
    private const int Status = 1, Output = 3;
    private static readonly byte[] Start = [.. Reply(Status), .. Reply(Output), .. Data(Output, "whole")];

    [Theory]
    [InlineData("v4.channel.k8s.io", "\"status\":\"Failure\"")]
    [InlineData("v3.channel.k8s.io", "the connection to the node ended")]
    public async Task Drone_that_ends_within_a_frame_fails_the_command(string protocol, string expected)
    {
        byte[] received = await RelayAsync([.. Start, .. Data(Output, "torn")[..^1]], protocol);

        byte[] ends = [.. End(Status), .. End(Output)];
        string status = Encoding.UTF8.GetString(received[(Start.Length + SpdyFrameHeader.Size)..^ends.Length]);
        Assert.Contains(expected, status, StringComparison.Ordinal);
        Assert.Equal([.. Start, .. Data(Status, status), .. ends], received);
    }

    [Theory]
    [InlineData("v4.channel.k8s.io", "{\"status\":\"Success\"}")]
    [InlineData("v3.channel.k8s.io", "")]
    public async Task Command_that_has_ended_is_forwarded_unchanged(string protocol, string status)
    {
        byte[] sent = [.. Start, .. Data(Status, status), .. End(Status), .. End(Output)];

        Assert.Equal(sent, await RelayAsync(sent, protocol));
    }

    [Fact]
    public async Task Space_before_the_status_does_not_count_as_one()
    {
        byte[] received = await RelayAsync([.. Start, .. Data(Status, " ")], "v4.channel.k8s.io");

        Assert.Contains("\"status\":\"Failure\"", Encoding.UTF8.GetString(received), StringComparison.Ordinal);
    }

    /// <summary>Returns what the client has received. The relay must keep its connection until the client closes it.</summary>
    private static async Task<byte[]> RelayAsync(byte[] fromDrone, string protocol)
    {
        using var client = new Client();
        using var drone = new MemoryStream(fromDrone);
        Task relaying = new SpdyCommandRelay(client, drone, protocol).RunAsync(default);
        await Poll.UntilAsync(() => client.ToArray().AsSpan().EndsWith(End(Output)), () => "the output has not ended");
        Assert.False(relaying.IsCompleted);

        await client.Input.Writer.CompleteAsync();
        await relaying.WaitAsync(Poll.Limit);
        return client.ToArray();
    }

    private static byte[] Reply(byte stream) => Frame(new SpdyFrameHeader(SpdyFrameKind.SynReply, 0, false, 4), [0, 0, 0, stream]);

    private static byte[] Data(int stream, string text) =>
        Frame(new SpdyFrameHeader(null, stream, false, text.Length), Encoding.ASCII.GetBytes(text));

    private static byte[] End(int stream) => Frame(new SpdyFrameHeader(null, stream, true, 0), []);

    private static byte[] Frame(SpdyFrameHeader header, byte[] content)
    {
        byte[] frame = [.. new byte[SpdyFrameHeader.Size], .. content];
        header.Write(frame);
        return frame;
    }

    /// <summary>Keeps what is written, and reads from a pipe.</summary>
    private sealed class Client : MemoryStream
    {
        public Pipe Input { get; } = new();

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            Input.Reader.AsStream().ReadAsync(buffer, cancellationToken);
    }
}
