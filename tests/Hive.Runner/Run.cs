using System.Diagnostics;
using System.Xml.Linq;

namespace Hive.Runner;

/// <summary>The order of a run: what is installed, built and tested, and what waits for what.</summary>
internal sealed class Run(Request request, Commands commands, Results results)
{
    private static readonly int Processors = Math.Clamp(Environment.ProcessorCount, 2, 4);

    private readonly Builds _builds = new(request, commands, results);
    private readonly Lazy<bool> _isQuickRunCurrent = new(() => GreenMark.IsCurrent(Request.LogsOf(Mode.Quick), "."));

    /// <summary>Root can install all that a full run needs, so nothing may be missing then.</summary>
    public bool IsSkippingAllowed => !Request.IsCi && !(request.IsNative && Environment.IsPrivilegedProcess);

    public async Task ExecuteAsync()
    {
        if (Directory.Exists(request.Logs)) Directory.Delete(request.Logs, recursive: true);
        Directory.CreateDirectory(request.Logs);
        if (request.Mode == Mode.Lint)
        {
            await CheckSourcesAsync(InstallAsync());
            return;
        }

        if (request.Mode == Mode.LastRelease)
        {
            await RunLastReleaseAsync();
            return;
        }

        string[] ignored = [.. ShellVariables.Names().Where(ShellVariables.ChangesTests)];
        if (ignored.Length > 0 && !request.IsFiltered) Commands.Say($"these count only with --filter: {string.Join(", ", ignored)}");
        if (request.IsDelayed && !await _builds.BuildDelaysAsync()) return;
        Task installed = request.IsNative ? InstallAsync() : Task.CompletedTask;
        if (await _builds.BuildManagedAsync())
        {
            List<TestProject> projects = request.Choose(TestProject.FindAll());
            results.RequireInSolution(projects.Select(project => project.Name), await File.ReadAllTextAsync("Hive.sln"));
            if (request.IsNative) await RunFullAsync(projects, installed);
            else await (await Hosts.CreateAsync(request, commands, results, Processors + 1)).RunAsync(projects);
        }
        await installed;
    }

    /// <summary>
    /// The native compiler mostly uses one CPU, so the checks run beside it. The tests follow all
    /// builds, because a starved cluster costs more time and misses its deadlines.
    /// </summary>
    private async Task RunFullAsync(List<TestProject> projects, Task installed)
    {
        if (request.Mode == Mode.Rest) projects = projects.ConvertAll(TakeOverQuickResults);
        projects.RemoveAll(project => project.Remainder is { Methods: [] });
        DrawnRun? drawn = request.Draws ? await DrawnRun.DrawAsync(request, commands, results) : null;
        Task checks = RunBesideCompilerAsync(installed, drawn);
        if (!Commands.IsOnPath("gcc")) await installed;
        bool isNative = Commands.IsOnPath("gcc");
        if (!isNative) _builds.SkipNative("needs gcc; the managed program is tested instead");
        Task<bool> built = isNative ? _builds.BuildNativeAsync() : Task.FromResult(true);
        await Task.WhenAll(installed, checks, built);
        if (!await built) return;

        // The installation may bring the program ip, without which the hosts have no namespaces.
        Hosts hosts = await Hosts.CreateAsync(request, commands, results, 2 * Processors);
        string? program = isNative ? Builds.NativeProgram : null;

        // The long tests get the first slots, so that all hosts end at about the same time.
        Task longTests = drawn?.RunLongTestsAsync(hosts, program) ?? Task.CompletedTask;
        if (request.Mode != Mode.Drawn) await hosts.RunAsync(projects, program);
        await longTests;
    }

    /// <summary>The work that needs no native executable. It gets a CPU that would be idle.</summary>
    private async Task RunBesideCompilerAsync(Task installed, DrawnRun? drawn)
    {
        if (!request.IsFiltered && request.Mode != Mode.Drawn) await CheckSourcesAsync(installed);
        if (request.IsLong || request.Draws) await _builds.BuildLastReleaseAsync();
        if (drawn is not null) await drawn.SimulateAsync();
    }

    /// <summary>Runs those projects of the last release that start Hive's program. They get the program of this build.</summary>
    private async Task RunLastReleaseAsync()
    {
        await InstallAsync();
        if (await _builds.BuildLastReleaseTestsAsync() is not { } sources) return;
        bool isProgramGiven = !TestRun.IsHiveBesideTests;
        if (!isProgramGiven && !await _builds.BuildNativeAsync()) return;

        List<TestProject> projects = request.Choose(TestProject.FindAll(sources).FindAll(project => project.StartsHive));
        Hosts hosts = await Hosts.CreateAsync(request, commands, results, request.Hosts ?? 2 * Processors);
        await hosts.RunAsync(projects, isProgramGiven ? TestRun.Hive : Builds.NativeProgram);
    }

    private async Task CheckSourcesAsync(Task installed)
    {
        bool isAnalyzed = request.Mode == Mode.Rest && _isQuickRunCurrent.Value && Builds.WasQuickRunAnalyzed;
        if (!isAnalyzed) await _builds.AnalyzeAsync();
        await installed;
        await _builds.CheckSourcesAsync();
    }

    /// <summary>Counts the tests that a green quick run of the same sources has passed. Returns the project with the others.</summary>
    private TestProject TakeOverQuickResults(TestProject project)
    {
        string trx = Hosts.ResultsFile(Request.LogsOf(Mode.Quick), project, host: 1);
        if (project.DiffersInFullRun() || !_isQuickRunCurrent.Value || !File.Exists(trx)) return project;
        var remainder = Remainder.Of(TestResult.Read(XDocument.Load(trx)));
        if (remainder.Passed.Count == 0) return project;
        results.Add(new Part($"{project.Name}, in the quick run", default, default, remainder.Passed));
        return project with { Remainder = remainder };
    }

    /// <summary>The script names each package on the console before it installs it.</summary>
    private async Task InstallAsync()
    {
        long began = Stopwatch.GetTimestamp();
        string[] words = [Path.GetFullPath("artifacts/tools"), Path.GetFullPath(Path.Combine(request.Logs, "install.log"))];
        using var install = Process.Start(Path.GetFullPath("tests/install"), request.Mode == Mode.Lint ? [.. words, "lint"] : words);
        await install.WaitForExitAsync();
        results.Add(new Part("the installation", Stopwatch.GetElapsedTime(began), default, []));
    }
}
