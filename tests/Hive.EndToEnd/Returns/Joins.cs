using System.Text.RegularExpressions;
using Hive.EndToEnd.Outages.Suite;
using Xunit;

namespace Hive.EndToEnd.Returns;

/// <summary>Lets machines join with the line that <c>hive token create</c> prints.</summary>
internal static partial class Joins
{
    /// <summary>Switches an empty machine on, and returns when its queen votes.</summary>
    public static async Task AddMachineAsync(Desk desk, Machine machine, bool hasDrone)
    {
        desk.Rack.InstallMembers(machine, machine.Number, hasDrone);
        string drone = hasDrone ? $"--drone {machine.Node} --runtime process" : "";
        await WhileStoppedAsync(machine, async () =>
        {
            await machine.StartAsync();
            await RunLineAsync(desk, machine, "--queen", $"--name queen-{machine.Number} {drone}");
        });
        await desk.UntilAsync(() => desk.Rack.View.VoterProblemAsync(machine.Number));
    }

    public static Task WhileStoppedAsync(Machine machine, Func<Task> meanwhile) =>
        machine.SufferAsync(Trouble.DroneStopped, () => machine.SufferAsync(Trouble.QueenStopped, meanwhile));

    /// <summary>Without systemd there is no <c>--install</c>. So the command is stopped as soon as it has joined.</summary>
    public static async Task RunLineAsync(Desk desk, Machine machine, string kind, string options)
    {
        string printed = (await desk.TypeAsync($"token create {kind}")).Must().All;
        Match line = JoinLine().Match(printed);
        Assert.True(line.Success, printed);
        (await machine.RunAsync($"""
            '{desk.Rack.Options.Program}' {line.Value} {options} --data '{machine.Disk}' >/run/join.log 2>&1 &
            until grep -qs 'Ctrl-C stops it' /run/join.log; do kill -0 $! || {"{"} cat /run/join.log; exit 1; {"}"}; sleep 0.2; done
            kill $!; wait $! || true
            """)).Must();
    }

    [GeneratedRegex(@"join \S+ .*--authority \S+")]
    private static partial Regex JoinLine();
}
