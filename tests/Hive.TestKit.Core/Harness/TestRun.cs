namespace Hive.Testing;

/// <summary>What the runner tells a test host. Under plain <c>dotnet test</c> none of these variables is set.</summary>
public static class TestRun
{
    public const string QuickVariable = "HIVE_TEST_QUICK", ProgramVariable = "HIVE_PROGRAM", LogsVariable = "HIVE_TEST_LOGS",
        ClaimsVariable = "HIVE_TEST_CLAIMS";

    /// <summary>Ends the name of a claim.</summary>
    public const string Claim = ".claim";

    /// <summary>A host claims this name when no class is left for a further host.</summary>
    public const string AllClaimed = "all";

    /// <summary>Begins the reason of a test that the quick run leaves out on every machine.</summary>
    public const string OnlyInFull = "only in full: ";

    /// <summary>The trait of the tests that <c>./test full</c> leaves to <c>./test long</c>.</summary>
    public const string Length = "Length", Minutes = "minutes";

    private static readonly AsyncLocal<RunningClass?> Running = new();

    /// <summary>Whether this is <c>./test</c>, which uses nothing but the SDK.</summary>
    public static bool IsQuick { get; } = Read(QuickVariable) is not null;

    /// <summary>Whether neither <c>./test</c> nor <c>tests/isolated</c> has started this process.</summary>
    public static bool IsPlain { get; } = Read("HIVE_TEST_ISOLATED") is null && Read("HIVE_TEST_TOOLS") is null;

    /// <summary>The program under test: the native executable in a full run, otherwise the managed one beside the tests.</summary>
    public static string Hive { get; } = Path.GetFullPath(Read(ProgramVariable) ?? Path.Combine(AppContext.BaseDirectory, "hive"));

    /// <summary>Whether the program under test consists of the assemblies beside the tests.</summary>
    public static bool IsHiveBesideTests { get; } = Read(ProgramVariable) is null;

    /// <summary>The folder for the logs of all classes.</summary>
    public static string Logs { get; } = Read(LogsVariable) ?? Path.Combine(Path.GetTempPath(), "hive-test-logs");

    /// <summary>The folder in which several hosts of one project note the classes that they took.</summary>
    public static string? Claims { get; } = Read(ClaimsVariable);

    /// <summary>The class of the calling test. Null outside a test host.</summary>
    public static RunningClass? Class
    {
        get => Running.Value;
        set => Running.Value = value;
    }

    private static string? Read(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value ? value : null;
}

/// <summary>A test class, or the classes that share a collection fixture.</summary>
public sealed record RunningClass(string Name, bool IsInQuickRun);

/// <summary>Lets the tests of a class start Hive's program in the quick run too. Other such classes are left to the full run.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class InQuickRunAttribute : Attribute;
