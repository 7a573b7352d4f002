using Hive.EndToEnd.Upgrading;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Shop.Steps;

/// <summary><c>hive upgrade</c>. Without systemd, nothing keeps the ports open while a drone restarts.</summary>
internal static class ProgramUpgrades
{
    private static readonly string Service = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Shop", "Steps", "upgrade-service");
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(20);

    public static async Task GoodAsync(Owner owner, Machine machine)
    {
        string file = PathOf(machine, "new");
        File.Copy(Tool.Hive, file, overwrite: true);
        await File.AppendAllTextAsync(file, $"{Guid.NewGuid()}");
        (await UpgradeAsync(owner.Rack, file)).Must();
        foreach (Machine each in owner.Rack.Machines) (await each.RunAsync($"cmp '{file}' /proc/$(cat /run/service-drone)/exe")).Must();
    }

    /// <summary>The program cannot read the shop's key, and shows its placeholder.</summary>
    public static Task BrokenAsync(Owner owner, Machine machine) =>
        StopAsync(owner, machine, ChangedProgram.All["certificates"] with { Check = $"certificate/{Owner.Namespace}/{Visitor.Host}" });

    /// <summary>The program keeps the running containers, and cannot start a new one.</summary>
    public static Task BrokenRuntimeAsync(Owner owner, Machine machine) =>
        StopAsync(owner, machine, owner.Rack.Options.Runtime == Runtime.Process ? ChangedProgram.Runtime : ChangedProgram.All["pod-start"]);

    private static async Task StopAsync(Owner owner, Machine machine, ChangedProgram program)
    {
        program.WriteAssemblies(PathOf(machine, "broken"));
        program.Write(PathOf(machine, "new"), PathOf(machine, "broken"));

        ToolResult upgrade = await UpgradeAsync(owner.Rack, PathOf(machine, "new"), "--timeout", "60s");

        upgrade.MustFail("went back");
        upgrade.MustFail(program.Check);
        Assert.DoesNotContain("is healthy with", upgrade.All, StringComparison.Ordinal);
        (await owner.TypeAsync("upgrade", "--abandon")).Must();
    }

    private static async Task<ToolResult> UpgradeAsync(Rack rack, string file, params string[] options)
    {
        foreach (Machine machine in rack.Machines) await InstallAsync(rack, machine);
        Task services = Task.WhenAll(rack.Machines.Select(machine => ServeAsync(rack, machine)));
        try
        {
            string snapshots = Path.GetDirectoryName(file)!;
            return await rack.HiveAsync(["upgrade", file, "--yes", "--steady", "5s", "--snapshot-folder", snapshots, .. options], Longest);
        }
        finally
        {
            foreach (Machine machine in rack.Machines) File.Delete(PathOf(machine, "upgrading"));
            await services;
        }
    }

    /// <summary>Gives a machine its own copy of the program, which its services use from their next start on.</summary>
    private static async Task InstallAsync(Rack rack, Machine machine)
    {
        string root = PathOf(machine, "installed");
        if (!Directory.Exists(root)) (await Tool.RunAsync(rack.Options.Program, ["install", "--root", root])).Must();
        foreach (string service in Directory.GetFiles(PathOf(machine, "services")))
        {
            string line = await File.ReadAllTextAsync(service);
            line = line.Replace($"'{rack.Options.Program}'", $"'{root}/usr/local/bin/hive'", StringComparison.Ordinal);
            await File.WriteAllTextAsync(service, line);
        }
        await File.WriteAllTextAsync(PathOf(machine, "upgrading"), "");
    }

    private static async Task ServeAsync(Rack rack, Machine machine)
    {
        string first = (await File.ReadAllTextAsync(PathOf(machine, "init"))).Trim();
        string[] words = ["--all", "--target", first, "unshare", "--mount", Service, PathOf(machine, ""), $"{machine.Number}"];
        ToolResult result = await Tool.RunAsync("nsenter", words, timeout: Longest);
        await File.AppendAllTextAsync(Path.Combine(rack.Options.Logs, $"machine-{machine.Number}-upgrade.log"), result.All);
        result.Must();
    }

    private static string PathOf(Machine machine, string name) => Path.Combine(Path.GetDirectoryName(machine.Disk)!, name);
}
