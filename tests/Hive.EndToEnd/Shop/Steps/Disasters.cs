using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Shop.Steps;

/// <summary>The steps that need a backup. A lost machine is replaced by one with empty disks, so that the run can go on.</summary>
internal static partial class Disasters
{
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(10);

    public static async Task BackUpAndVerifyAsync(Owner owner)
    {
        await BackUpAsync(owner);
        owner.HasUnverifiedBackup = true;
        await VerifyAsync(owner);
    }

    /// <summary>Verifies the last backup.</summary>
    public static async Task VerifyAsync(Owner owner)
    {
        await TypeAsync(owner, "backup", "verify", "--scratch", owner.Share);
        owner.HasUnverifiedBackup = false;
    }

    /// <summary>The owner knows nothing but what <c>hive why</c> prints.</summary>
    /// <param name="machine">If it has no volume, the machine of the database is lost.</param>
    public static async Task LoseMachineAsync(Owner owner, Machine machine)
    {
        Rack rack = owner.Rack;
        JsonArray volumes = JsonNode.Parse(await TypeAsync(owner, "volume", "list", "-o", "json"))!.AsArray();
        string database = $"{volumes.Single(volume => $"{volume!["claim"]}" == "orders")!["node"]}";
        if (volumes.All(volume => $"{volume!["node"]}" != machine.Node)) machine = rack.Machines.Single(one => one.Node == database);
        TimeSpan saved = await BackUpAsync(owner);

        await machine.SufferAsync(Trouble.PowerOff, async () =>
        {
            if (machine.Node == database) owner.LostTimes.Add((saved, Period.Now));
            await rack.ReinstallAsync(machine);
            await Upkeep.UntilMissedAsync(owner, machine);
            await UntilSilentAsync(rack, machine);
            await FollowAdviceAsync(owner);
        });
        await rack.LoadImagesAsync(machine);
        await RunChoresAsync(owner, [machine]);
    }

    /// <summary>Only the repository and its password are left. The owner writes a cluster file for the new machines.</summary>
    public static async Task LoseAllAsync(Owner owner)
    {
        Rack rack = owner.Rack;
        TimeSpan saved = await BackUpAsync(owner);
        Task<ToolResult> restore = null!;

        await rack.AllSufferAsync(Trouble.PowerOff, async () =>
        {
            owner.LostTimes.Add((saved, Period.Now));
            string file = await LoseKeysAsync(rack);
            string[] command = [Tool.Hive, "backup", "restore", "cluster", "--cluster", file, "--repository", RepositoryOf(owner)];
            string[] words = [$"--net={rack.Site.Place(Site.Client)}", .. command, "--password-file", PasswordOf(owner)];
            restore = Tool.RunAsync("nsenter", words, timeout: Longest);
            string mark = Path.Combine(rack.FirstFiles, "restoring");
            await Poll.UntilAsync(() => File.Exists(mark) || restore.IsCompleted, "the state is restored");
            if (restore.IsCompleted) Assert.Fail((await restore).All);

            foreach (Machine machine in rack.Machines) await rack.ReinstallAsync(machine);
            foreach (string state in Directory.GetDirectories(rack.FirstFiles, "queen-*")) Directory.Delete(state, recursive: true);
        });
        foreach (Machine machine in rack.Machines) await rack.LoadImagesAsync(machine);
        Assert.Contains("The cluster is restored.", (await restore).Must().Output, StringComparison.Ordinal);
        await RunChoresAsync(owner, rack.Machines);
    }

    /// <summary>Returns the time before which each acknowledged order is in the backup.</summary>
    public static async Task<TimeSpan> BackUpAsync(Owner owner)
    {
        Needs.Installed("restic");
        TimeSpan start = Period.Now;
        string[] command = ["backup", "now"];
        if (!Directory.Exists(RepositoryOf(owner)))
        {
            Directory.CreateDirectory(RepositoryOf(owner));
            await File.WriteAllTextAsync(PasswordOf(owner), "open sesame");
            command = ["backup", "enable", RepositoryOf(owner), "--password-file", PasswordOf(owner)];
        }
        ToolResult backup = (await owner.Rack.HiveAsync(command, Longest)).Must();
        string[] warnings = backup.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.True(warnings.All(IsAboutClaimOfEarlierStep), $"the backup has warnings: {backup.All}");
        return start;
    }

    /// <summary>Steps delete the claims that they add, and a backup must then say so. The shop's own claims never go.</summary>
    private static bool IsAboutClaimOfEarlierStep(string warning)
    {
        Match gone = GoneClaim().Match(warning);
        return gone.Success && gone.Groups[1].Value is not ("shop/orders" or "shop/invoices");
    }

    /// <summary>Other nodes can report a node before its time-out. Only a silent one may be lost for good.</summary>
    private static Task UntilSilentAsync(Rack rack, Machine machine) => Wait.UntilAsync(async () =>
    {
        JsonNode? node = await rack.View.GetAsync($"/api/v1/nodes/{machine.Node}");
        return $"{node?.Condition("Ready")?["status"]}" == "Unknown" ? null : $"{machine.Node} is not silent";
    }, default);

    private static async Task FollowAdviceAsync(Owner owner)
    {
        ToolResult why = await owner.TypeAsync("why", "-n", Owner.Namespace);
        Match advice = Advice().Match(Spaces().Replace(why.Output, " "));
        Assert.True(advice.Success, $"`why` names no way back with the age of its copy: {why.All}");

        await TypeAsync(owner, [.. advice.Groups[1].Value.Split(' '), "--yes"]);
    }

    /// <summary>Deletes all of the administrator's files. Returns a new cluster file with the same addresses.</summary>
    private static async Task<string> LoseKeysAsync(Rack rack)
    {
        Directory.Delete(rack.FirstFiles, recursive: true);
        string file = Path.Combine(Directory.CreateDirectory(rack.FirstFiles).FullName, "cluster.json");
        await File.WriteAllTextAsync(file, rack.Describe().ToJsonString());
        return file;
    }

    /// <summary>A new machine must also get a pushed image that the shop may no longer run.</summary>
    private static async Task RunChoresAsync(Owner owner, IReadOnlyList<Machine> machines)
    {
        ClusterView view = owner.Rack.View;
        await Wait.UntilAsync(async () => await view.QueensProblemAsync() ?? await view.NodesProblemAsync(), default);
        foreach (Machine machine in machines) await Upkeep.RunChoreAsync(owner, machine);
    }

    private static async Task<string> TypeAsync(Owner owner, params string[] words) =>
        (await owner.Rack.HiveAsync(words, Longest)).Must().Output;

    public static string RepositoryOf(Owner owner) => Path.Combine(owner.Share, "repository");

    public static string PasswordOf(Owner owner) => Path.Combine(owner.Share, "password");

    [GeneratedRegex(@"lost for good, `hive ([^`]+)` brings its volumes back as they were \w+ ago")]
    private static partial Regex Advice();

    [GeneratedRegex(@"^Warning: the claim (\S+) was (?:deleted|replaced by a new one)\. ")]
    private static partial Regex GoneClaim();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
