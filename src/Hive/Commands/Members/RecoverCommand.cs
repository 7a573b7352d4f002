using System.CommandLine;
using System.Globalization;
using Hive.Configuration;
using Hive.Context;
using Hive.Installation;
using Hive.Platform;
using Hive.Queen;
using Hive.Terminal;

namespace Hive.Commands.Members;

/// <summary>
/// <c>hive recover</c>: continues after a lost quorum with one surviving queen. Run it on that
/// queen's machine. It first shows what may be lost.
/// </summary>
internal static class RecoverCommand
{
    private static readonly Option<string> Name = new("--name") { Description = "Name of the remaining queen", Required = true };
    private static readonly Option<string?> Data = new("--data")
    {
        Description = "Folder with its data (default: a folder with its name in the data folder of the cluster)",
    };
    private static readonly Option<bool> Yes = new("--yes") { Description = "Do not ask for confirmation" };

    public static Command Create()
    {
        var command = new Command(
            "recover",
            "Continue the cluster with one remaining queen, if most queens are lost permanently.\n"
            + "Without --yes it first shows which data would be kept and lost, and asks. If several queens remain, leave out those whose "
            + "machine was restored. Then use the one with the highest term, and then the highest entry.")
        {
            ClusterOption.File, Name, Data, Yes,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() => Task.FromResult(Run(parsed)), cancellation));
        return command;
    }

    private static int Run(ParseResult parsed)
    {
        string file = Path.GetFullPath(parsed.GetValue(ClusterOption.File) ?? "cluster.json");
        ClusterFile cluster = ClusterOption.Load(file);
        QueenEntry self = cluster.FindQueen(parsed.GetValue(Name) ?? "");
        string data = Path.GetFullPath(parsed.GetValue(Data) ?? Path.Combine(cluster.DataFolder, self.Name));
        if (!Directory.Exists(data)) throw new UsageException($"the folder {data} does not exist");
        using DirectoryLock held = DirectoryLock.TryTake(data)
            ?? throw new UsageException($"{self.Name} is running with {data}. Stop it before a recovery. Nothing was changed");
        var options = new QueenOptions
        {
            Disk = new LinuxDisk(data),
            Mark = QueenMark.PlaceOf(cluster, self, Console.Error.WriteLine),
            Cluster = cluster.Id,
            Self = self.Id,
            Log = (_, line) => Console.Error.WriteLine(line),
        };
        try
        {
            var now = new WallTime(TimeProvider.System.GetUtcNow().UtcTicks);
            Output.Lines(Describe(self, data, QueenRecovery.Inspect(options, now), now));
            if (!parsed.GetValue(Yes) && !Confirmed())
            {
                throw new UsageException("nothing was changed; --yes continues without the question");
            }
            QueenRecovery.KeepOnly(options, now);
        }
        catch (Exception refused) when (refused is QueenStartException or UnknownFormatException)
        {
            throw new UsageException($"{self.Name} cannot be recovered: {refused.Message}");
        }
        MemberFiles.KeepOnly(file, cluster, self);
        ShellCommand api = cluster.StoreOnly ? ShellCommand.None : ShellCommand.Of($"--api ADDRESS:PORT");
        Output.Lines($"""
            The cluster now consists of {self.Name} alone, in {data} and in {file}. Start it, and add other queens:

              {StartOf(file, self.Name, data, Path.Combine(cluster.DataFolder, self.Name))}
              {ShellCommand.Of($"{HiveProgram.Path} member add NAME --peer ADDRESS:PORT --etcd ADDRESS:PORT {api}")}
            """);
        return 0;
    }

    /// <summary>
    /// The command that starts the queen. On an installed machine systemd runs it, but only with the usual folder.
    /// </summary>
    internal static string StartOf(string file, string name, string data, string usual)
    {
        bool isUsual = Path.TrimEndingDirectorySeparator(data) == usual;
        ShellCommand folder = isUsual ? ShellCommand.None : ShellCommand.Of($"--data {data}");
        return isUsual && file == InstalledPaths.ClusterFile && Systemctl.IsHere
            ? ShellCommand.Of($"systemctl start {SystemdUnits.Instance(SystemdUnits.Queen, name)}").ToString()
            : ShellCommand.Of($"{HiveProgram.Path} queen --cluster {file} --name {name} {folder}").ToString();
    }

    private static bool Confirmed()
    {
        if (Console.IsInputRedirected) return false;
        Console.Write("Continue? Type yes: ");
        return Console.ReadLine()?.Trim() == "yes";
    }

    private static string Describe(QueenEntry self, string data, RecoveryPlan plan, WallTime now)
    {
        string others = plan.Forgotten.IsEmpty ? "no other queen" : string.Join(", ", plan.Forgotten.Select(m => $"{m.Name} ({m.Id})"));
        string last = plan.LastAt.Ticks == 0 ? "no time known" : string.Create(
            CultureInfo.InvariantCulture,
            $"{new DateTime(plan.LastAt.Ticks, DateTimeKind.Utc):yyyy-MM-dd HH:mm:ss} UTC, {TimeSpan.FromTicks(Math.Max(0, now.Ticks - plan.LastAt.Ticks)):d\\.hh\\:mm\\:ss} ago");
        return $"""
            {self.Name} alone, from {data}
              holds      all entries up to {plan.LastIndex} of term {plan.LastTerm}, the last from {last}{(plan.Damage is { } damage ? $"\n  lacks      {damage}" : "")}
              revision   {plan.Revision}; the cluster continues above {plan.GoesOnAt}, so that no client sees a revision twice
              forgets    {others}

            Writes that the other queens acknowledged are lost if they had not reached {self.Name}. Their number is unknown.
            Writes that were never acknowledged may become visible. Older watches and lists get the error that their revision is compacted, and start again.
            {DescribeOthers(self, plan)}

            """;
    }

    private static string DescribeOthers(QueenEntry self, RecoveryPlan plan) => plan.BeginsEpoch
        ? $"The other queens stop as soon as they reach {self.Name}, also if they work now, and keep their data.\n"
            + "Until then they can acknowledge writes that this cluster will lack."
        : "Make sure that the other queens never start again with their old data: they would form a second cluster with the same name.\n"
            + "Hive cannot stop them, because not all queens were upgraded.";
}
