using System.Net.WebSockets;
using System.Text;
using Hive.Client.Kubernetes;
using Hive.Client.Streams;
using Hive.Transfer.Reading;

namespace Hive.Commands.Streams;

/// <summary>Runs programs in one container for a command of Hive, which produces their input or consumes their output.</summary>
/// <param name="container">Null for the only one.</param>
internal sealed class ContainerProgram(KubernetesClient client, string space, string pod, string? container, CancellationToken cancellation)
{
    /// <summary>Returns the exit code. The program's errors go to standard error.</summary>
    public async Task<int> RunAsync(string[] words, Func<Stream, Task>? write = null, Func<Stream, Task>? read = null)
    {
        string path = ExecCommand.PathOf(space, pod, container, words, takesInput: write is not null, onTerminal: false);
        (WebSocket? socket, ApiAnswer answer) = await client.OpenSocketAsync(path, ExecCommand.Protocol, cancellation);
        if (socket is null) throw new RefusalException(answer.Message);

        await using var channels = new WebSocketChannels(socket, ExecCommand.Channels, tellsEnd: true);
        using var statusReader = new StreamReader(channels[ExecCommand.Status], Encoding.UTF8, leaveOpen: true);
        Task<string> status = statusReader.ReadToEndAsync(cancellation);
        Task errors = ShowErrorsAsync(channels[ExecCommand.Errors]);
        try
        {
            if (write is not null)
            {
                await write(channels[ExecCommand.Input]);
                await channels[ExecCommand.Input].EndAsync(cancellation);
            }
            if (read is not null) await read(channels[ExecCommand.Output]);
        }
        catch (IOException) when (write is not null && channels.Gone.IsCancellationRequested)
        {
            // The program has ended before its input did. Its status tells whether that is a failure.
        }
        await channels[ExecCommand.Output].CopyToAsync(Stream.Null, cancellation);
        await errors;
        return ExecCommand.ExitCode(await status);
    }

    private async Task ShowErrorsAsync(Stream errors)
    {
        using var reader = new StreamReader(errors, Encoding.UTF8, leaveOpen: true);
        while (await reader.ReadLineAsync(cancellation) is { } line) await Console.Error.WriteLineAsync(line);
    }
}
