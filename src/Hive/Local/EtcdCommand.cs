using System.Collections;
using System.CommandLine;
using Hive.Configuration;
using Hive.Context;
using Hive.Hosting;
using Hive.Hosting.AsEtcd;
using Hive.Platform;
using Hive.Terminal;

namespace Hive.Local;

/// <summary>
/// <c>hive etcd</c>, or this program under the name <c>etcd</c>. Its flags follow Go's rules, so the
/// parser of the other commands does not see them.
/// </summary>
internal static class EtcdCommand
{
    private const string Name = "etcd";
    private const string Description = "Run a store in etcd's place. It takes etcd's flags, ETCD_* variables and configuration file";

    /// <summary>The entry in the list of commands. It runs only if an option of the other commands comes before it.</summary>
    public static Command Create()
    {
        var command = new Command(Name, Description);
        command.SetAction((_, cancellation) =>
            ErrorEdge.RunAsync(() => throw new UsageException("`hive etcd` takes only etcd's flags, after its name"), cancellation));
        return command;
    }

    /// <summary>The words that are etcd's flags. Null if another command is meant.</summary>
    public static string[]? FlagsIn(string[] words)
    {
        // The runtime reports the file behind a link, not the name under which it was started.
        const string Started = "/proc/self/cmdline";
        if (File.Exists(Started) && Path.GetFileName(SystemFile.ReadText(Started).Split('\0')[0]) == Name) return words;
        return words is [Name, .. var flags] ? flags : null;
    }

    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(string[] words) => ErrorEdge.RunAsync(() =>
    {
        if (words.Any(word => word is "-h" or "-help" or "--help")) return Print(Help());
        Dictionary<string, string> environment = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(variable => $"{variable.Key}", variable => $"{variable.Value}", StringComparer.Ordinal);
        var flags = EtcdFlags.Read(words, environment);
        if (flags.IsOn("version")) return Print($"etcd Version: {HiveVersion.Etcd}\nHive Version: {HiveVersion.Text}");
        if (SystemLibraries.FindMissing(Name) is { } missing) throw new UsageException(missing);
        return Lifetime.RunAsync(lifetime => EtcdMemberHost.RunAsync(flags, ConsoleReporter.Instance.Warn, lifetime),
            CancellationToken.None);
    }, CancellationToken.None);

    private static string Help()
    {
        IEnumerable<string> Lines(FlagUse use) => EtcdFlagTable.All.Where(flag => flag.Use == use).Select(flag =>
            $"  --{flag.Name}{(flag.Default.Length > 0 ? "=" + flag.Default : "")}{(flag.Note.Length > 0 ? $"  ({flag.Note})" : "")}");
        return string.Join('\n',
        [
            Description, "", "Usage:", "  hive etcd [flags]", "", "Flags, with their defaults:", .. Lines(FlagUse.Honoured),
            "", "Without effect:", .. Lines(FlagUse.Unused), "", "Refused, unless they have their default:", .. Lines(FlagUse.Refused),
        ]);
    }

    private static Task<int> Print(string text)
    {
        Output.Lines(text);
        return Task.FromResult(0);
    }
}
