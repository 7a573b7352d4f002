namespace Hive.Runner;

/// <summary>The builds of a run, and the checks of the sources.</summary>
internal sealed class Builds(Request request, Commands commands, Results results)
{
    /// <summary>The folder that <c>./hive</c> builds into as well. The native executable is made from the same assemblies.</summary>
    public const string Managed = "artifacts/managed";

    /// <summary>As in a release, no assembly lies beside it.</summary>
    public static readonly string NativeProgram = Path.GetFullPath(Path.Combine(Managed, "obj", "Hive.Native", "native", "hive"));

    public static readonly string Delays = LibraryOf("delays");

    private const string Native = "the native build", Analyzed = "the build with the analyzers";
    private const string ReleaseScript = "tests/Hive.Releases/release";

    /// <summary>The exit code of <c>tools/checks/check</c> if its program is not installed.</summary>
    private const int NotInstalled = 3;

    /// <summary>A young generation of 256 MiB and no background collections. Any build may start the compiler's server.</summary>
    private static readonly string[] Collector = ["DOTNET_GCgen0size=10000000", "DOTNET_gcConcurrent=0"];

    private static readonly string[] Build = [.. Collector, "dotnet", "build", "-c", "Release", "-v", "quiet", "-nologo", "-clp:NoSummary"];

    /// <summary>True if the last quick run has left the log of a build with the analyzers. Each run begins without logs.</summary>
    public static bool WasQuickRunAnalyzed => File.Exists(LogOf(Request.LogsOf(Mode.Quick), Analyzed));

    /// <summary>In CI, the quick run builds with the analyzers, which saves the full run a second compilation of all projects.</summary>
    public Task<bool> BuildManagedAsync()
    {
        string[] command = [.. Build, "Hive.sln", "-p:HiveNative=false", "--artifacts-path", Managed];
        bool analyzes = Request.IsCi && request.Mode == Mode.Quick;
        return analyzes ? BuildAsync(Analyzed, [.. command, "-p:RunAnalyzers=true"]) : BuildAsync("the build", command);
    }

    public async Task<bool> BuildNativeAsync()
    {
        // The executable names the last commit that changed it. With the newest one, each commit would compile it again.
        Ended git = await commands.RunAsync(
            LogOf("commit"), ["git", "log", "-1", "--format=%H", "--", "src", "Directory.*", "cluster.json"]);
        string[] commit = git.ExitCode == 0 ? [$"-p:SourceRevisionId={git.LastLines(1)}"] : [];
        string[] hugePages = await PrepareHugePagesAsync();
        return await BuildAsync(Native,
        [
            // In a session of its own, the compiler's one busy thread does not compete with each thread of the other builds.
            "setsid", "--wait", "env", .. hugePages,
            .. Build, "src/Hive", "-p:RunAnalyzers=false", "-p:HiveNativeFolder=Hive.Native", .. commit,
            // In a further node of MSBuild, the compiler would outlive an interrupted run.
            "-m:1",
            // The code is that of a release, without the file for debuggers. Equal methods are not merged, which would take minutes.
            "-p:NativeDebugSymbols=false", "-p:IlcFoldIdenticalMethodBodies=false", "--artifacts-path", Managed,
        ]);
    }

    /// <summary>Builds the last release for the test of the upgrade, unless an earlier run did.</summary>
    public Task<bool> BuildLastReleaseAsync() => BuildAsync("the build of the last release", [.. Collector, ReleaseScript, "last"]);

    /// <summary>Builds the tests of the last release, unless an earlier run did. Returns the folder of its sources, or null.</summary>
    public async Task<string?> BuildLastReleaseTestsAsync()
    {
        const string Name = "the build of the last release with its tests";
        bool isBuilt = await BuildAsync(Name, [.. Collector, ReleaseScript, "last", "tests"]);
        return isBuilt ? File.ReadLines(LogOf(Name)).Last() : null;
    }

    public async Task<bool> BuildDelaysAsync()
    {
        const string Name = "the build of the delays";
        if (Commands.IsOnPath("gcc") && CanPreload(Delays)) return await BuildAsync(Name, CompileCommand("delays"));
        results.Add(new Part(Name, default, null, [new(Name, Outcome.Failed, "needs gcc, and a clone whose path has no space or colon")]));
        return false;
    }

    public void SkipNative(string because) => results.Add(new Part(Native, default, null, [new(Native, Outcome.Skipped, because)]));

    /// <summary>Builds all projects with the analyzers, in a folder of their own.</summary>
    public Task AnalyzeAsync() => CheckAsync("the C#",
        [.. Build, "Hive.sln", "-p:HiveNative=false", "-p:RunAnalyzers=true", "--artifacts-path", "artifacts/analyzed"]);

    public async Task CheckSourcesAsync()
    {
        await CheckAsync("the format",
            ["dotnet", "format", "whitespace", "--folder", ".", "--exclude", "artifacts", ".hive", "--verify-no-changes"]);
        await CheckAsync("the scripts", ["tools/checks/check", "shell"]);
        await CheckAsync("the JavaScript", ["tools/checks/check", "javascript"]);
        await CheckAsync("the dashboard's types", ["tools/checks/check", "types"]);
    }

    private static string Errors(Ended ended) => string.Join('\n', File.ReadLines(ended.Log).Distinct());

    private static string LibraryOf(string name) => Path.GetFullPath(Path.Combine(Managed, name + ".so"));

    /// <summary>LD_PRELOAD has no way to quote its separators.</summary>
    private static bool CanPreload(string library) => !library.AsSpan().ContainsAny(' ', ':');

    private static string[] CompileCommand(string name) =>
        ["gcc", "-O2", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC", $"tests/Hive.Runner/{name}.c", "-o", LibraryOf(name)];

    private string LogOf(string name) => LogOf(request.Logs, name);

    private static string LogOf(string folder, string name) =>
        Path.Combine(folder, string.Concat(name.Select(letter => char.IsLetter(letter) ? letter : '-')).Trim('-') + ".log");

    /// <summary>Returns the variable that preloads <c>huge-pages.c</c>, or none if that does not compile here.</summary>
    private async Task<string[]> PrepareHugePagesAsync()
    {
        string library = LibraryOf("huge-pages");
        if (!CanPreload(library)) return [];
        Ended gcc = await commands.RunAsync(LogOf("huge pages"), CompileCommand("huge-pages"));
        if (gcc.ExitCode == 0) return [$"LD_PRELOAD={library}"];
        Commands.Say($"the native build gets no huge pages, so it takes longer; see {gcc.Log}");
        return [];
    }

    private async Task<bool> BuildAsync(string name, string[] command)
    {
        Commands.Say($"{name} begins");
        Ended ended = await commands.RunAsync(LogOf(name), command);
        results.Add(new Part(name, ended.Took, null, ended.ExitCode == 0 ? [] : [new(name, Outcome.Failed, Errors(ended))]));
        return ended.ExitCode == 0;
    }

    /// <summary>A check counts as one test.</summary>
    private async Task CheckAsync(string name, string[] command)
    {
        Ended ended = await commands.RunAsync(LogOf(name), command);
        Outcome outcome = ended.ExitCode switch { 0 => Outcome.Passed, NotInstalled => Outcome.Skipped, _ => Outcome.Failed };
        results.Add(new Part($"the check of {name}", ended.Took, null, [new($"the check of {name}", outcome, Errors(ended))]));
    }
}
