using System.Xml;
using System.Xml.Linq;

namespace Hive.Runner;

/// <summary>Runs test projects in hosts side by side, each in namespaces of its own.</summary>
/// <param name="atOnce">The most hosts that run at one time.</param>
/// <param name="slots">Each running host holds one, or all if it runs alone. The hosts get them in the order in which they have asked.</param>
internal sealed class Hosts(Request request, Commands commands, Results results, Isolation isolation, int atOnce, SemaphoreSlim slots)
{
    /// <summary>The folder, among the logs, in which failed classes leave the logs of their clusters.</summary>
    public const string Classes = "classes";

    private const string Isolated = "tests/isolated";

    /// <summary>Ends a host that hangs.</summary>
    private const string Limit = "45m";

    /// <summary>No test calls a public server, and each process of .NET would take 0.2 s to read the machine's authorities.</summary>
    private static readonly string[] NoPublicAuthorities = ["SSL_CERT_FILE=/dev/null", "SSL_CERT_DIR=/nonexistent"];

    public static async Task<Hosts> CreateAsync(Request request, Commands commands, Results results, int atOnce)
    {
        Isolation isolation = await FindIsolationAsync(request, commands);

        // Without namespaces, the tests of a full run would meet on fixed ports and bridges.
        if (isolation == Isolation.None && request.IsNative) atOnce = 1;
        return new Hosts(request, commands, results, isolation, atOnce, new SemaphoreSlim(atOnce));
    }

    /// <summary>Returns hosts for other tests, which share their slots with these.</summary>
    public Hosts For(Request other) => new(other, commands, results, isolation, atOnce, slots);

    private static async Task<Isolation> FindIsolationAsync(Request request, Commands commands)
    {
        string log = Path.Combine(request.Logs, "isolation.log");
        async Task<bool> WorksAsync(params string[] options) =>
            (await commands.RunAsync(log, [Isolated, .. options, "--tmp", "memory", "true"])).ExitCode == 0;

        bool wantsRoot = Environment.IsPrivilegedProcess && request.Mode != Mode.Quick;
        if (!wantsRoot && await WorksAsync("--user")) return Isolation.User;
        if (await WorksAsync()) return Isolation.Root;
        Commands.Say("the tests share this machine's network, because it allows no user namespaces or lacks ip or mount");
        return Isolation.None;
    }

    /// <summary>The results that an earlier run left in this folder.</summary>
    public static string ResultsFile(string logs, TestProject project, int host) => Path.Combine(logs, $"{project.Name}.{host}.trx");

    /// <summary>Runs the projects in their order, and returns the results of their tests.</summary>
    /// <param name="program">The program under test. Null for the managed one.</param>
    public async Task<TestResult[]> RunAsync(IEnumerable<TestProject> projects, string? program = null)
    {
        bool canShare = isolation != Isolation.None && request.Mode is not (Mode.Quick or Mode.Chosen);
        IEnumerable<Task<List<TestResult>>> hosts =
            from project in projects
            orderby RunsAlone(project) descending
            from number in Enumerable.Range(1, project.StartsHive && canShare && !RunsAlone(project) ? atOnce : 1)
            select RunInSlotAsync(project, number, program);
        List<TestResult>[] tests = await Task.WhenAll(hosts);

        results.RequireRemaindersOf(projects);
        if (request.Words.Count == 0) results.RequireTestsOf(projects.Select(project => project.Name));
        return [.. tests.SelectMany(ofHost => ofHost)];
    }

    /// <summary>
    /// A long test of this project runs a whole cluster of the last release's managed program. With one
    /// host's share of two slow CPUs, compiling that code takes longer than the test waits for a start.
    /// </summary>
    private bool RunsAlone(TestProject project) => project.Name == "Hive.Releases" && (request.IsLong || request.Mode == Mode.Drawn);

    private async Task<List<TestResult>> RunInSlotAsync(TestProject project, int number, string? program)
    {
        int needed = RunsAlone(project) ? atOnce : 1;
        for (int taken = 0; taken < needed; taken++) await slots.WaitAsync();
        try
        {
            return await RunAsync(project, number, program);
        }
        finally
        {
            slots.Release(needed);
        }
    }

    private async Task<List<TestResult>> RunAsync(TestProject project, int number, string? program)
    {
        string logs = Path.GetFullPath(request.Logs), name = $"{project.Name}.{number}", trx = ResultsFile(logs, project, number);
        List<string> variables = [$"{TestRun.LogsVariable}={Path.Combine(logs, Classes)}", .. NoPublicAuthorities];
        // Only chosen tests may run on a program that the caller names.
        if (request.Mode != Mode.Chosen) variables.Add($"{TestRun.ProgramVariable}={program}");
        if (request.Mode == Mode.Quick) variables.Add($"{TestRun.QuickVariable}=1");
        if (request.IsDelayed) variables.Add($"LD_PRELOAD={Builds.Delays}");
        if (project.StartsHive)
        {
            string claims = Directory.CreateDirectory(Path.Combine(logs, "claims", project.Name)).FullName;
            if (Path.Exists(Path.Combine(claims, TestRun.AllClaimed + TestRun.Claim))) return [];
            variables.Add($"{TestRun.ClaimsVariable}={claims}");
        }

        string tmp = Directory.CreateTempSubdirectory("hive-host-").FullName;
        Ended ended = await commands.RunAsync(Path.Combine(logs, name + ".log"),
        [
            .. ShellVariables.Names().Where(one => ShellVariables.IsHidden(one, request)).Select(one => $"--unset={one}"),
            .. variables, .. IsolationOf(project, tmp), "timeout", "--foreground", Limit,
            "dotnet", "test", Path.Combine(project.Folder, project.Name + ".dll"), "--nologo",
            "--results-directory", logs, "--logger", $"trx;LogFileName={Path.GetFileName(trx)}", .. request.Words,
            .. project.Remainder?.Filter ?? request.WithoutLongTests,
        ]);
        await commands.RunAsync(Path.Combine(logs, "clean-up.log"), ["rm", "-rf", "--one-file-system", tmp]);

        List<TestResult> tests = TestResult.OfHost(name, TryLoad(trx), ended.ExitCode, () => ended.LastLines(30));
        if (tests.Count > 0) results.Add(new Part(project.Name, ended.Took, ended.Processor, tests));
        return tests;
    }

    /// <summary>Null if the host wrote no results, or only a part of them.</summary>
    private static XDocument? TryLoad(string trx)
    {
        try
        {
            return File.Exists(trx) ? XDocument.Load(trx) : null;
        }
        catch (XmlException)
        {
            return null;
        }
    }

    private string[] IsolationOf(TestProject project, string tmp)
    {
        // Linux can share the processors by session. A host with many busy threads then does not starve the others.
        string[] own = ["--tmp", project.KeepsDataInMemory ? "memory" : tmp, "setsid", "--wait"];
        return isolation switch
        {
            Isolation.User => [Isolated, "--user", .. own],
            Isolation.Root => [Isolated, .. own],
            Isolation.None or _ => [$"TMPDIR={tmp}"],
        };
    }
}
