namespace Hive.Runner;

/// <summary>Decides which variables of the caller's shell a test host does not get.</summary>
internal static class ShellVariables
{
    /// <summary>These would leave tests out, or lead their requests to a proxy or to the caller's own cluster.</summary>
    private static readonly string[] Never =
    [
        TestRun.QuickVariable, TestRun.ClaimsVariable, "KUBECONFIG", "HIVE_PROFILE",
        "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "http_proxy", "https_proxy", "all_proxy",
    ];

    /// <summary>These would override options of etcdctl, or the settings of Hive's garbage collector.</summary>
    private static readonly string[] NeverPrefixes = ["ETCDCTL_", "DOTNET_GC", "DOTNET_gc"];

    /// <summary>With these, tests rewrite what they expect, or run other cases.</summary>
    public static bool ChangesTests(string name) =>
        name.StartsWith("HIVE_", StringComparison.Ordinal) && name != "HIVE_TEST_TOOLS" && !Never.Contains(name);

    /// <summary>Only a run with a filter may change its tests, because the verdict of a whole run must mean the same for all.</summary>
    public static bool IsHidden(string name, Request request) =>
        Never.Contains(name) || NeverPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
        || (ChangesTests(name) && !request.IsFiltered);

    public static IEnumerable<string> Names() => Environment.GetEnvironmentVariables().Keys.Cast<string>();
}
