using System.CommandLine;
using Hive.Context;

namespace Hive.Installation.Upgrading;

/// <summary>The hidden command of <c>hive-upgrade.service</c>. Earlier releases call it with <c>--write</c>.</summary>
internal static class MachineUpgradeCommand
{
    public const string Name = "upgrade-machine", Units = "units", All = "all";

    public static Command Create()
    {
        var prefix = new Option<string>("--prefix") { Description = "Where the program is installed", Required = true };
        var write = new Option<string>("--write") { Description = "Only write the members' units, or all texts" };
        var command = new Command(Name, "Do this machine's part in an upgrade") { prefix, write.AcceptOnlyFromAmong(Units, All) };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(async () =>
        {
            InstallCommand.CheckMachine();
            var files = new InstalledFiles("/", parsed.GetRequiredValue(prefix), parsed.RootCommandResult.Command);
            if (parsed.GetValue(write) == Units) await BeginTrialAsync(files, cancellation);
            else if (parsed.GetValue(write) == All) Finish(files);
            else await MachineUpgrade.RunAsync(files, cancellation);
            return 0;
        }, cancellation));
        return command;
    }

    /// <summary>This is the only step of the new program before the previous one restarts the members.</summary>
    private static async Task BeginTrialAsync(InstalledFiles files, CancellationToken cancellation)
    {
        files.WriteMemberUnits();
        await EarlierHolder.MoveAddressAsync(cancellation);
    }

    /// <summary>The upgrade of an earlier release would delete its own program next.</summary>
    private static void Finish(InstalledFiles files)
    {
        files.KeepPreviousProgram();
        files.WriteTexts();
        files.RemoveOutdatedLibrary();
    }
}
