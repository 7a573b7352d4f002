using System.CommandLine;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects.Yaml;

namespace Hive.Commands.Applying;

/// <summary><c>hive apply -f FILE|FOLDER|-</c>: changes the cluster's objects to match the manifests.</summary>
internal static class ApplyCommand
{
    public static readonly Option<bool> Recursive = new("--recursive", "-R") { Description = "Also read the folders inside a folder" };

    private static readonly Option<string[]> Files = new("--filename", "-f")
    {
        Description = "Manifest, folder of manifests, or - for standard input",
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
        var command = new Command("apply", "Create or change objects so that they match the manifests")
        {
            Files,
            Recursive,
            Pretend,
            Atomic,
            CommandContext.Namespace,
        };
        command.SetAction((parsed, cancellation) =>
            CommandContext.RunAsync(parsed, context => ExecuteAsync(context, parsed, cancellation)));
        return command;
    }

    private static Task<int> ExecuteAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        DryRun dryRun = parsed.GetResult(Pretend) is null ? DryRun.None : parsed.GetValue(Pretend) switch
        {
            null or "client" => DryRun.Client,
            "server" => DryRun.Server,
            "none" => DryRun.None,
            var other => throw new UsageException($"--dry-run takes client, server or none, not \"{other}\""),
        };
        IReadOnlyList<Manifest> manifests = Manifests.Load(parsed.GetValue(Files) ?? [], parsed.GetValue(Recursive));
        string? space = parsed.GetValue(CommandContext.Namespace);
        if (!parsed.GetValue(Atomic)) return new ManifestApplier(context, space, Console.Out, dryRun).ApplyAsync(manifests, cancellation);
        return dryRun == DryRun.None
            ? AtomicApply.RunAsync(context, manifests, space, cancellation)
            : throw new UsageException("--atomic cannot be combined with --dry-run; `hive plan` tries all objects together");
    }
}
