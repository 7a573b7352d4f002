namespace Hive.Runner;

internal enum Mode
{
    /// <summary>All that needs nothing but the SDK.</summary>
    Quick,

    /// <summary>The tests that the arguments select, on the managed build, as far as the machine allows.</summary>
    Chosen,

    Full,

    /// <summary>A full run that takes over the last quick run's results, where root and the native executable change nothing.</summary>
    Rest,

    Lint,

    /// <summary>Only the <see cref="DrawnRun"/>, which is a part of <see cref="Rest"/>.</summary>
    Drawn,

    /// <summary>The tests of the last release, on the program of this build.</summary>
    LastRelease,
}

/// <summary>The arguments of <c>./test</c>.</summary>
/// <param name="Words">Are handed to <c>dotnet test</c>.</param>
internal sealed record Request(Mode Mode, IReadOnlyList<string> Words)
{
    public const string ByName = "FullyQualifiedName=";

    /// <summary>Whether the hosts get the random delays of <c>delays.c</c>.</summary>
    public bool IsDelayed { get; private init; }

    /// <summary>Whether this is <c>./test long</c>, which also builds the last release.</summary>
    public bool IsLong { get; private init; }

    /// <summary>The hash that chooses in a <see cref="DrawnRun"/>. Null for that of the present commit.</summary>
    public string? Commit { get; private init; }

    /// <summary>The most test hosts at once. Null lets the machine's CPUs decide.</summary>
    public int? Hosts { get; private init; }

    public static bool IsCi => Environment.GetEnvironmentVariable("CI") == "true";

    public bool IsNative => Mode is Mode.Full or Mode.Rest or Mode.Drawn or Mode.LastRelease;

    public bool Draws => Mode is Mode.Rest or Mode.Drawn;

    public bool IsFiltered => Words.Any(word => word.StartsWith("--filter", StringComparison.Ordinal));

    /// <summary>The further arguments with which <c>dotnet test</c> leaves out the long tests, unless the caller has chosen tests.</summary>
    public string[] WithoutLongTests =>
        Mode is Mode.Lint or Mode.Drawn || IsFiltered ? [] : ["--filter", $"{TestRun.Length}!={TestRun.Minutes}"];

    /// <summary>The folder for the logs and results of this run.</summary>
    public string Logs => LogsOf(Mode == Mode.Rest ? Mode.Full : Mode) + (IsDelayed ? "-races" : "");

    private static string OnlyLongTests => $"{TestRun.Length}={TestRun.Minutes}";

    /// <summary>The long tests of these classes, for a <see cref="DrawnRun"/>.</summary>
    public static Request OfLongTests(IEnumerable<string> classes) =>
        new(Mode.Drawn, ["--filter", $"{OnlyLongTests}&({string.Join('|', classes.Select(name => $"FullyQualifiedName~{name}."))})"]);

    public static string LogsOf(Mode mode) => Path.Combine("artifacts", "test-logs", mode.ToString().ToLowerInvariant());

    /// <summary>Returns null if the first word is neither a command nor an option.</summary>
    public static Request? Parse(string[] words)
    {
        Request? request = words switch
        {
            ["fast", .. var rest] => new(Mode.Quick, rest),
            ["full", .. var rest] => new(Mode.Full, rest),
            ["races", .. var rest] => Parse(rest) is { Mode: Mode.Quick or Mode.Chosen or Mode.Full } run
                ? run with { IsDelayed = true }
                : null,
            ["long"] => new(Mode.Full, ["--filter", OnlyLongTests]) { IsLong = true },
            ["rest"] => new(Mode.Rest, []),
            ["drawn"] => new(Mode.Drawn, []),
            ["drawn", [not '-', ..] commit] => new(Mode.Drawn, []) { Commit = commit },
            ["last-release", "--hosts", var count, .. var rest] =>
                int.TryParse(count, out int hosts) && hosts > 0 ? new(Mode.LastRelease, rest) { Hosts = hosts } : null,
            ["last-release", .. var rest] => new(Mode.LastRelease, rest),
            ["lint", ..] => new(Mode.Lint, []),
            [] or [['-', ..], ..] => new(Mode.Quick, words),
            _ => null,
        };
        return request is { Mode: Mode.Quick, IsFiltered: true } ? request with { Mode = Mode.Chosen } : request;
    }

    /// <summary>If the filter names one test, returns only its project, because each host costs seconds.</summary>
    public List<TestProject> Choose(List<TestProject> projects)
    {
        if (Words is not ["--filter", var filter] || filter.Contains('|', StringComparison.Ordinal)) return projects;
        List<TestProject> named = projects.FindAll(project => filter.StartsWith($"{ByName}{project.Name}.", StringComparison.Ordinal));
        return named.Count > 0 ? named : projects;
    }

    /// <summary>The command that runs one test method again.</summary>
    public string RepeatCommand(string method) => Mode == Mode.LastRelease
        ? $"./test suite last-release --filter {ByName}{method}"
        : $"./test {(IsDelayed ? "races " : "")}{(IsNative ? "full " : "")}--filter {ByName}{method}";
}
