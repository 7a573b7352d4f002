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

    public bool IsNative => Mode is Mode.Full or Mode.Rest;

    public bool IsFiltered => Words.Any(word => word.StartsWith("--filter", StringComparison.Ordinal));

    /// <summary>The further arguments with which <c>dotnet test</c> leaves out the long tests, unless the caller has chosen tests.</summary>
    public string[] WithoutLongTests => Mode != Mode.Lint && !IsFiltered ? ["--filter", $"{TestRun.Length}!={TestRun.Minutes}"] : [];

    /// <summary>The folder for the logs and results of this run.</summary>
    public string Logs => LogsOf(Mode == Mode.Rest ? Mode.Full : Mode) + (IsDelayed ? "-races" : "");

    public static string LogsOf(Mode mode) => Path.Combine("artifacts", "test-logs", mode.ToString().ToLowerInvariant());

    /// <summary>Returns null if the first word is neither a command nor an option.</summary>
    public static Request? Parse(string[] words)
    {
        Request? request = words switch
        {
            ["fast", .. var rest] => new(Mode.Quick, rest),
            ["full", .. var rest] => new(Mode.Full, rest),
            ["races", .. var rest] => Parse(rest) is { Mode: not (Mode.Lint or Mode.Rest) } run ? run with { IsDelayed = true } : null,
            ["long"] => new(Mode.Full, ["--filter", $"{TestRun.Length}={TestRun.Minutes}"]) { IsLong = true },
            ["rest"] => new(Mode.Rest, []),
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
    public string RepeatCommand(string method) =>
        $"./test {(IsDelayed ? "races " : "")}{(IsNative ? "full " : "")}--filter {ByName}{method}";
}
