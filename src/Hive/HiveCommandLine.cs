using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Hive.Commands;
using Hive.Commands.Alerting;
using Hive.Commands.Applying;
using Hive.Commands.Backup;
using Hive.Commands.Health;
using Hive.Commands.Images;
using Hive.Commands.Keys;
using Hive.Commands.Logins;
using Hive.Commands.Members;
using Hive.Commands.Moving;
using Hive.Commands.Nodes;
using Hive.Commands.Operations;
using Hive.Commands.Running;
using Hive.Commands.Streams;
using Hive.Commands.TimeTravel;
using Hive.Commands.Upgrading;
using Hive.Commands.Volumes;
using Hive.Context;
using Hive.Doctor;
using Hive.Hosting;
using Hive.Installation;
using Hive.Installation.Upgrading;
using Hive.Local;
using Hive.Local.Joining;

namespace Hive;

/// <summary>All commands, in the order in which the help lists them, and the code that runs them.</summary>
internal static class HiveCommandLine
{
    public static RootCommand Create()
    {
        var root = new RootCommand("Hive turns a few Linux machines into one cluster that speaks Kubernetes and etcd.");
        CommandGroup[] groups = CreateGroups();
        foreach (Command command in groups.SelectMany(group => group.Commands)) root.Add(command);
        root.Options.OfType<HelpOption>().Single().Action = new GroupedHelp(groups);
        root.Options.Add(ClusterChoice.Profile);
        root.Options.Add(ClusterChoice.Kubeconfig);
        root.Options.Add(ClusterChoice.Context);
        return root;
    }

    private static CommandGroup[] CreateGroups() =>
    [
        new("Run applications",
        [
            ApplyCommand.Create(),
            PlanCommand.Create(),
            RunCommand.Create(),
            RestartCommand.Create(),
            RollbackCommands.CreateRollback(),
            ObjectCommands.CreateScale(),
            SecretCommand.Create(),
            ImageCommands.Create(),
            ObjectCommands.CreatePatch(),
            ObjectCommands.CreateDelete(),
            ConvertCommand.Create(),
        ]),
        new("Look and debug",
        [
            GetCommand.Create(),
            WhyCommand.Create(),
            ObjectCommands.CreateLogs(),
            DescribeCommand.Create(),
            HistoryCommand.Create(),
            DiffCommand.Create(),
            ExecCommand.Create(),
            CopyCommand.Create(),
            PortForwardCommand.Create(),
            UiCommand.Create(),
        ]),
        new("Keep and move data",
        [
            VolumeCommands.Create(),
            RollbackCommands.CreateUndelete(),
            BackupCommands.Create(),
            SnapshotCommands.Create(),
            ArchiveCommand.Create(),
            ImportCommand.Create(),
            ExportCommand.Create(),
            KvCommands.Create(),
        ]),
        new("Try Hive on this machine",
        [
            DemoCommand.Create(),
            DevCommand.Create(),
            UpCommand.Create(),
        ]),
        new("Set up machines",
        [
            InstallCommand.Create(),
            TokenCommands.Create(),
            JoinCommand.Create(),
            UpgradeCommand.Create(),
            MachineUpgradeCommand.Create(),
            UninstallCommand.Create(),
            DoctorCommand.Create(),
        ]),
        new("Operate the cluster",
        [
            StatusCommand.Create(),
            NodeCommands.Create(),
            OperationCommands.Create(),
            ConfigCommands.Create(),
            AlertCommands.Create(),
            MemberCommands.Create(),
            EncryptionCommands.Create(),
            CertificatesCommand.Create(),
            RecoverCommand.Create(),
            StatusCommand.CreateTask(),
        ]),
        new("Run one process",
        [
            HostCommands.CreateQueen(),
            HostCommands.CreateDrone(),
            HostCommands.CreateLarve(),
            EtcdCommand.Create(),
        ]),
        new("Set up this client",
        [
            LoginCommand.Create(),
            LoginCommand.Logout(),
            KubeconfigCommand.Create(),
            ShellCompletion.Create(),
            ShellCompletion.CreateAnswer(),
            VersionCommand.Create(),
        ]),
    ];

    /// <summary>Runs one command line and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] words)
    {
        // Many users first type `hive help get` or `hive help`.
        if (words is ["help", .. var about]) words = [.. about, "--help"];
        if (EtcdCommand.FlagsIn(words) is { } flags) return await EtcdCommand.RunAsync(flags);
        RootCommand root = Create();
        if (words.Length == 0) words = ["--help"];
        words = WithNamespaceLast(words);
        ParseResult parsed = root.Parse(words);
        if (parsed.Action is not GroupedHelp && parsed.Errors.Count == 0 && FindUnknownOption(parsed, words) is { } unknown)
        {
            await Console.Error.WriteLineAsync(
                $"hive: unknown option \"{unknown}\". {HelpFor(parsed)} lists all options. Put arguments that begin with a dash after --");
            return CommandContext.Misused;
        }
        if (parsed.Action is ParseErrorAction misuse)
        {
            misuse.ShowHelp = false;
            await parsed.InvokeAsync();
            await Console.Error.WriteLineAsync($"{HelpFor(parsed)} shows how it is used.");
            return CommandContext.Misused;
        }
        if (parsed.Action is not GroupedHelp && SystemLibraries.FindMissing(CommandPath(parsed)) is { } missing)
        {
            await Console.Error.WriteLineAsync($"hive: {missing}");
            return CommandContext.Misused;
        }
        return await parsed.InvokeAsync(new InvocationConfiguration
        {
            ProcessTerminationTimeout = Lifetime.Supervised ? null : TimeSpan.FromSeconds(60),
        });
    }

    /// <summary>Moves a leading namespace behind the command, because users of kubectl type <c>-n shop get pods</c>.</summary>
    internal static string[] WithNamespaceLast(string[] words)
    {
        static string NameOf(string word) => word.Split('=')[0];
        static int LengthOf(string option) => option.Contains('=', StringComparison.Ordinal) ? 1 : 2;

        string[] ofCluster = [ClusterChoice.Profile.Name, ClusterChoice.Kubeconfig.Name, ClusterChoice.Context.Name];
        int start = 0;
        while (start < words.Length && ofCluster.Contains(NameOf(words[start]))) start += LengthOf(words[start]);
        if (start >= words.Length || NameOf(words[start]) is not ("-n" or "--namespace")) return words;

        int rest = start + LengthOf(words[start]);
        if (rest >= words.Length) return words;
        int end = Array.IndexOf(words, "--", rest) is >= 0 and var dashes ? dashes : words.Length;
        return [.. words[..start], .. words[rest..end], .. words[start..rest], .. words[end..]];
    }

    private static string HelpFor(ParseResult parsed) =>
        ShellCommand.Cite($"hive help {ShellCommand.OfArguments(CommandPath(parsed).Split(' ', StringSplitOptions.RemoveEmptyEntries))}");

    /// <summary>
    /// Finds a misspelt option among the arguments. Otherwise the command would look for an object
    /// with that name.
    /// </summary>
    private static string? FindUnknownOption(ParseResult parsed, string[] words)
    {
        string[] literal = [.. words.SkipWhile(word => word != "--")];
        return parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens).Select(token => token.Value)
            // A certificate in PEM begins with five dashes.
            .FirstOrDefault(value => value is ['-', _, ..] and not ['-', '-', '-', '-', '-', ..] && !literal.Contains(value));
    }

    private static string CommandPath(ParseResult parsed)
    {
        var names = new Stack<string>();
        for (SymbolResult? at = parsed.CommandResult; at is CommandResult { Command: not RootCommand } command; at = at.Parent)
        {
            names.Push(command.Command.Name);
        }
        return string.Join(' ', names);
    }
}
