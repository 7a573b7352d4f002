using Hive.Terminal;
using Hive.Upgrades;

namespace Hive.Commands.Upgrading;

/// <summary>Prints the machines of an upgrade in their order.</summary>
internal static class UpgradePlanText
{
    public static void Print(UpgradeView view)
    {
        UpgradeRecord record = view.Record!;
        if (record.IsUnfinished()) Console.WriteLine($"An upgrade is unfinished. The backup from before it is {record.Backup}.");
        foreach (Executable one in record.Wish.Programs) Console.WriteLine($"{one.Architecture}: sha256 {one.Digest}");
        IEnumerable<string[]> reported = UpgradePlanner.InOrder(record, view.Members).Select(one => one.Report)
            .Select(machine => new[] { $"{machine}", machine.Architecture, machine.Release, StepOf(record, machine, view.Members) });
        IEnumerable<string[]> silent = view.Members.Select(one => one.Member).Where(member => record.MachineOf(member) is null)
            .Select(member => new[] { member.Name, "", "", record.Skips(member) ? "skip" : "unknown" });
        Output.Columns(Console.Out, ["MACHINE", "ARCHITECTURE", "FROM", "PLAN"],
            [.. reported.Concat(silent).Select(row => Array.ConvertAll(row, cell => TerminalText.Line(cell)))]);
    }

    private static string StepOf(UpgradeRecord record, MachineReport machine, IReadOnlyList<MemberHealth> members)
    {
        if (record.IsUpgraded(machine)) return "has the program";
        if (record.Skips(machine.Members[0])) return "skip";
        if (machine.Problem is not null) return "by hand";
        return UpgradePlanner.PausesCluster(machine, members) ? "upgrade; the APIs pause meanwhile" : "upgrade";
    }
}
