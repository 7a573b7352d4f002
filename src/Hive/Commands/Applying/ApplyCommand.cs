using System.CommandLine;
using Hive.Commands.Waiting;
using Hive.Configuration;
using Hive.Context;

namespace Hive.Commands.Applying;

/// <summary><c>hive apply -f FILE|FOLDER|-</c>: changes the cluster's objects to match the manifests.</summary>
internal static class ApplyCommand
{
    public static readonly Option<bool> Recursive = new("--recursive", "-R") { Description = "Also read the folders inside a folder" };

    private static readonly Option<string[]> Files = new("--filename", "-f")
    {
        Description = GivenFiles.Description,
        Required = true,
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<string?> Pretend = new("--dry-run")
    {
        Description = "Change nothing. client (default): only compare with the cluster; server: also let the server check the objects",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> Atomic = new("--atomic") { Description = "Write all objects in one transaction, or none" };

    public static Command Create()
    {
        var command = new Command("apply", "Create or change objects so that they match manifests or a Compose file")
        {
            Files,
            Recursive,
            Pretend,
            Atomic,
            CommandContext.Namespace,
            GivenFiles.NoBuild,
            GivenFiles.Pull,
            GivenFiles.RemoveOrphans,
        };
        GivenFiles.AddOptionsTo(command);
        WaitOptions.AddTo(command);
        command.SetAction((parsed, cancellation) =>
            CommandContext.RunAsync(parsed, context => ExecuteAsync(context, parsed, cancellation)));
        return command;
    }

    private static async Task<int> ExecuteAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        DryRun dryRun = parsed.GetResult(Pretend) is null ? DryRun.None : parsed.GetValue(Pretend) switch
        {
            null or "client" => DryRun.Client,
            "server" => DryRun.Server,
            "none" => DryRun.None,
            var other => throw new UsageException($"--dry-run takes client, server or none, not \"{other}\""),
        };
        var given = GivenFiles.Read(parsed, parsed.GetValue(Files) ?? [], parsed.GetValue(Recursive));
        var wait = WaitOptions.Of(parsed, dryRun != DryRun.None, waitsAnyway: given.Project is not null);
        bool isAtomic = parsed.GetValue(Atomic);
        if (isAtomic && dryRun != DryRun.None)
        {
            throw new UsageException("--atomic cannot be combined with --dry-run; `hive plan` tries all objects together");
        }
        if (given.Project is { } project)
        {
            if (isAtomic) throw new UsageException("a Compose file is checked as a whole and then applied in steps; leave out --atomic");
            bool pulls = parsed.GetValue(GivenFiles.Pull);
            if (pulls && dryRun != DryRun.None) throw new UsageException("--dry-run asks no registry; leave out --pull");
            ComposeApply apply = await ComposeApply.PrepareAsync(context, project, parsed.GetValue(GivenFiles.RemoveOrphans), cancellation);
            BuildChoice builds = parsed.GetValue(GivenFiles.NoBuild) ? BuildChoice.None : BuildChoice.All;
            return dryRun == DryRun.None
                ? await apply.RunAsync(builds, pulls, wait, cancellation)
                : await apply.PretendAsync(dryRun, cancellation);
        }
        string? space = parsed.GetValue(CommandContext.Namespace);
        var applier = new ManifestApplier(context, space, Console.Out, dryRun);
        int code = isAtomic
            ? await AtomicApply.RunAsync(context, given.Objects, space, applier.Written, cancellation)
            : await applier.ApplyAsync(given.Objects, cancellation);
        return await RolloutWait.FinishAsync(context, code, applier.Written, wait, cancellation);
    }
}
