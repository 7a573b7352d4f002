using System.CommandLine;
using System.Security.Cryptography;
using Hive.Commands.Applying;
using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;

namespace Hive.Commands.Running;

/// <summary><c>hive run -f FILE SERVICE -- COMMAND</c>: does what <c>docker compose run --rm</c> does, and returns the exit code.</summary>
internal static class RunCommand
{
    private const int IdLength = 5;

    private static readonly Option<string[]> Files = new("--filename", "-f") { Description = "Compose file or folder", Required = true };
    private static readonly Argument<string> Service = new("service") { Description = "The service whose image and settings it gets" };
    private static readonly Argument<string[]> Words = new("command") { Description = "The command, after --. Default: the service's own" };
    private static readonly Option<bool> Input = new("--stdin", "-i") { Description = "Pass standard input to the command" };
    private static readonly Option<bool> Terminal = new("--tty", "-t") { Description = "Use a terminal, for shells and prompts" };
    private static readonly Option<bool> Build = new("--build") { Description = "Build the image again, and do not use the running one" };

    public static Command Create()
    {
        var command = new Command("run", "Run one command with the image, variables and volumes of a Compose service")
        {
            Files,
            Service,
            Words,
            Input,
            Terminal,
            CommandContext.Namespace,
            Build,
            WaitOptions.TimeoutOption,
        };
        GivenFiles.AddOptionsTo(command);
        command.SetAction((parsed, cancellation) =>
            CommandContext.RunAsync(parsed, context => ExecuteAsync(context, parsed, cancellation)));
        return command;
    }

    private static async Task<int> ExecuteAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        string id = RandomNumberGenerator.GetHexString(IdLength, lowercase: true);
        var oneOff = new OneOff(parsed.GetRequiredValue(Service), parsed.GetValue(Words) ?? [], id)
        {
            TakesInput = parsed.GetValue(Input),
            HasTerminal = parsed.GetValue(Terminal),
        };
        if (oneOff is { HasTerminal: true, TakesInput: false }) throw new UsageException("a terminal needs the input too; add -i");
        ComposeInput project = GivenFiles.Read(parsed, parsed.GetRequiredValue(Files), oneOff: oneOff).Project
            ?? throw new UsageException("these are manifests. A Compose file has the key services");
        WaitOptions wait = WaitOptions.OnlyTimeout(parsed);

        // Standard output has only what the command prints.
        Console.SetOut(Console.Error);
        ComposeApply apply = await ComposeApply.PrepareAsync(context, project, removesOrphans: false, cancellation);
        try
        {
            BuildChoice builds = parsed.GetValue(Build) ? BuildChoice.All : BuildChoice.Missing;
            int code = await apply.RunAsync(builds, pulls: false, wait, cancellation);
            if (code != 0) return code;
            HiveObject job = await ComposeTarget.FindWorkloadAsync(context, project, oneOff.Name, cancellation);
            return await new OneOffPod(context, job, wait, cancellation).FollowAsync(oneOff);
        }
        finally
        {
            await RemoveAsync(context, project, oneOff);
        }
    }

    /// <summary>This also follows Ctrl-C, so it has no token. The next apply names what a killed command has left.</summary>
    private static async Task RemoveAsync(CommandContext context, ComposeInput project, OneOff oneOff)
    {
        LiveProject live = await LiveProject.ReadAsync(context.Client, project, CancellationToken.None);
        await ComposeRemoval.DeleteAsync(context, [.. live.OfService(oneOff.Name)], CancellationToken.None);
    }
}
