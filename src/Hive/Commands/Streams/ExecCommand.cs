using System.CommandLine;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Client.Streams;
using Hive.Commands.Applying;
using Hive.Context;
using Hive.Primitives;

namespace Hive.Commands.Streams;

/// <summary>
/// <c>hive exec POD -- COMMAND</c>: runs a command inside a container. Returns its exit code.
/// </summary>
internal static class ExecCommand
{
    public const string Protocol = "v5.channel.k8s.io";
    public const int Input = 0, Output = 1, Errors = 2, Status = 3, Size = 4, Channels = 5, BufferBytes = 16 * 1024;

    public static Command Create()
    {
        var pod = new Argument<string>("pod") { Description = "POD or TYPE/NAME (of a workload with a selector)" };
        var words = new Argument<string[]>("command") { Description = "The command, after --", Arity = ArgumentArity.OneOrMore };
        var input = new Option<bool>("--stdin", "-i") { Description = "Pass standard input to the command" };
        var terminal = new Option<bool>("--tty", "-t") { Description = "Use a terminal, for shells and editors" };
        var container = new Option<string?>("--container", "-c") { Description = "Container" };
        var command = new Command("exec", "Run a command inside a container")
        {
            pod,
            words,
            input,
            terminal,
            container,
            CommandContext.Namespace,
        };
        ComposeTarget.AddTo(command);
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            (string @namespace, string word) = await ComposeTarget.ResolveAsync(context, parsed, parsed.GetValue(pod) ?? "", cancellation);
            string name = await ObjectCommands.PodOfAsync(context, word, @namespace, cancellation);
            bool takesInput = parsed.GetValue(input), onTerminal = parsed.GetValue(terminal);
            string path = PathOf(@namespace, name, parsed.GetValue(container), parsed.GetValue(words) ?? [], takesInput, onTerminal);
            (WebSocket? socket, ApiAnswer answer) = await context.Client.OpenSocketAsync(path, Protocol, cancellation);
            if (socket is null) return CommandContext.Complain(answer, name);
            return await ConverseAsync(socket, takesInput, onTerminal, cancellation);
        }));
        return command;
    }

    /// <summary>Connects this process's streams to an open exec or attach. Returns the exit code that the server reports.</summary>
    public static async Task<int> ConverseAsync(WebSocket socket, bool takesInput, bool onTerminal, CancellationToken cancellation)
    {
        await using var channels = new WebSocketChannels(socket, Channels, tellsEnd: true);
        using LocalTerminal? local = onTerminal && takesInput ? LocalTerminal.TryTake() : null;
        using IDisposable? size = onTerminal ? LocalTerminal.WatchSize(() => _ = SendSizeAsync(channels[Size], cancellation)) : null;
        return await CarryAsync(channels, takesInput, cancellation);
    }

    public static string PathOf(string space, string pod, string? container, string[] words, bool takesInput, bool onTerminal)
    {
        var query = new List<string> { "stdout=true", onTerminal ? "tty=true" : "stderr=true" };
        if (takesInput) query.Add("stdin=true");
        if (container is not null) query.Add("container=" + Uri.EscapeDataString(container));
        query.AddRange(words.Select(word => "command=" + Uri.EscapeDataString(word)));
        return $"/api/v1/namespaces/{Uri.EscapeDataString(space)}/pods/{Uri.EscapeDataString(pod)}/exec?{string.Join('&', query)}";
    }

    private static async Task<int> CarryAsync(WebSocketChannels channels, bool takesInput, CancellationToken cancellation)
    {
        // Do not wait for the input, because it may be endless and the command may end first.
        if (takesInput) _ = SendInputAsync(channels[Input], cancellation);
        await using Stream output = Console.OpenStandardOutput(), errors = Console.OpenStandardError();
        Task<string> status = new StreamReader(channels[Status], Encoding.UTF8).ReadToEndAsync(cancellation);
        await Task.WhenAll(channels[Output].CopyToAsync(output, BufferBytes, cancellation), channels[Errors]
            .CopyToAsync(errors, BufferBytes, cancellation));
        return ExitCode(await status);
    }

    private static async Task SendInputAsync(WebSocketChannel input, CancellationToken cancellation)
    {
        try
        {
            await using Stream keyboard = Console.OpenStandardInput();
            await keyboard.CopyToAsync(input, BufferBytes, cancellation);
            await input.EndAsync(cancellation);
        }
        catch (Exception over) when (over is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The command has ended.
            return;
        }
    }

    private static async Task SendSizeAsync(WebSocketChannel size, CancellationToken cancellation)
    {
        try
        {
            if (LocalTerminal.Size() is not var (columns, rows)) return;
            await size.WriteAsync(Encoding.ASCII.GetBytes(
                string.Create(CultureInfo.InvariantCulture, $"{{\"Width\":{columns},\"Height\":{rows}}}\n")), cancellation);
        }
        catch (Exception over) when (over is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The command has ended.
            return;
        }
    }

    public static int ExitCode(string text)
    {
        JsonNode? status = text.Length == 0 ? null : DeepJson.Parse(text);
        if ((string?)status?["status"] == "Success") return 0;
        string? code = (string?)(status?["details"]?["causes"] as JsonArray)?.FirstOrDefault(
            cause => (string?)cause?["reason"] == "ExitCode")?["message"];
        if (int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out int exit)) return exit;
        Console.Error.WriteLine($"hive: {(string?)status?["message"] ?? "the connection ended before the command did"}");
        return CommandContext.Failed;
    }
}
