using System.Text.RegularExpressions;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Returns;

/// <summary>Lets machines join with the line that <c>hive token create</c> prints.</summary>
internal static partial class Joins
{
    /// <summary>Installs Hive on an empty machine, and returns when its queen votes.</summary>
    public static async Task AddMachineAsync(Desk desk, Machine machine, bool hasDrone)
    {
        string drone = hasDrone ? $"--drone {machine.Node}" : "";
        await RunLineAsync(desk, machine, "--queen", $"--name queen-{machine.Number} {drone}");
        await desk.UntilAsync(() => desk.Rack.View.VoterProblemAsync(machine.Number));
    }

    public static async Task RunLineAsync(Desk desk, Machine machine, string kind, string options)
    {
        string printed = (await desk.TypeAsync($"token create {kind}")).Must().All;
        Match line = JoinLine().Match(printed);
        Assert.True(line.Success, printed);
        (await desk.RunAsync(machine, $"{Rack.Hive} {line.Value} {options} --install")).Must();
    }

    [GeneratedRegex(@"join \S+ .*--authority \S+")]
    private static partial Regex JoinLine();
}
