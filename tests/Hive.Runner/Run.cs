using System.Diagnostics;
using System.Xml.Linq;

namespace Hive.Runner;

/// <summary>The order of a run: what is installed, built and tested, and what waits for what.</summary>
internal sealed class Run(Request request, Commands commands, Results results)
{
    private static readonly int Processors = Math.Clamp(Environment.ProcessorCount, 2, 4);

    private readonly Builds _builds = new(request, commands, results);

    /// <summary>Root can install all that a full run needs, so nothing may be missing then.</summary>
    public bool IsSkippingAllowed =>
        Environment.GetEnvironmentVariable("CI") != "true" && !(request.IsNative && Environment.IsPrivilegedProcess);

    public async Task ExecuteAsync()
    {
        if (Directory.Exists(request.Logs)) Directory.Delete(request.Logs, recursive: true);
        Directory.CreateDirectory(request.Logs);
        if (request.Mode == Mode.Lint)
        {
            await Task.WhenAll(_builds.AnalyzeAsync(), InstallAsync());
            await _builds.CheckSourcesAsync();
            return;
        }

        Task installed = request.IsNative ? InstallAsync() : Task.CompletedTask;
        if (await _builds.BuildManagedAsync())
        {
            var hosts = new Hosts(request, commands, results, await Hosts.FindIsolationAsync(request, commands));
            List<TestProject> projects = request.Choose(TestProject.FindAll());
            await (request.IsNative ? RunFullAsync(hosts, projects, installed) : hosts.RunAsync(projects, Processors + 1));
        }
        await installed;
    }

    /// <summary>The projects that do not start Hive run while the native compiler works.</summary>
    private async Task RunFullAsync(Hosts hosts, List<TestProject> projects, Task installed)
    {
        if (request.Mode == Mode.Rest) projects.RemoveAll(TakeOverQuickResults);
        if (!Commands.IsOnPath("gcc")) await installed;
        Task<bool> native = BuildProgramAsync(hosts);
        await installed;

        async Task RunOthersAsync()
        {
            await hosts.RunAsync(projects.Where(project => !project.StartsHive), Processors);
            if (!request.ChecksSources) return;
            await _builds.CheckSourcesAsync();
            await _builds.AnalyzeAsync();
        }
        Task others = RunOthersAsync();
        if (!request.IsFiltered) await _builds.BuildLastReleaseAsync();
        if (await native) await hosts.RunAsync(projects.Where(project => project.StartsHive), (2 * Processors) + 1);
        await others;
    }

    /// <returns>Whether there is a program to test.</returns>
    private async Task<bool> BuildProgramAsync(Hosts hosts)
    {
        if (!Commands.IsOnPath("gcc"))
        {
            const string Name = "the native build";
            results.Add(new Part(Name, default, default, [new(Name, Outcome.Skipped, "needs gcc; the managed program is tested instead")]));
            return true;
        }
        hosts.Variables = [$"{TestRun.ProgramVariable}={Builds.NativeProgram}"];
        return await _builds.BuildNativeAsync();
    }

    /// <summary>Counts a project as run if the quick run passed all its tests, on the same build.</summary>
    private bool TakeOverQuickResults(TestProject project)
    {
        string trx = Hosts.ResultsFile(Request.LogsOf(Mode.Quick), project, host: 1);
        if (project.StartsHive || !File.Exists(trx)) return false;
        if (Directory.GetFiles(project.Folder, "*.dll").Max(File.GetLastWriteTimeUtc) > File.GetLastWriteTimeUtc(trx)) return false;
        List<TestResult> tests = TestResult.OfHost(project.Name, XDocument.Load(trx), exitCode: 0, () => "");
        if (tests.Count == 0 || !tests.TrueForAll(test => test.Outcome == Outcome.Passed)) return false;
        results.Add(new Part($"{project.Name}, in the quick run", default, default, tests));
        return true;
    }

    /// <summary>The script names each package on the console before it installs it.</summary>
    private async Task InstallAsync()
    {
        long began = Stopwatch.GetTimestamp();
        string[] words = [Path.GetFullPath("artifacts/tools"), Path.GetFullPath(Path.Combine(request.Logs, "install.log"))];
        using var install = Process.Start(Path.GetFullPath("tests/install"), words);
        await install.WaitForExitAsync();
        results.Add(new Part("the installation", Stopwatch.GetElapsedTime(began), default, []));
    }
}
