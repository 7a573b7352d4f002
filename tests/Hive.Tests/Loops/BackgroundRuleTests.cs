using System.Text.RegularExpressions;
using Hive.Tests.UsersText;
using Xunit;

namespace Hive.Tests.Loops;

/// <summary>The analyzer of banned calls is off in the shells of pure projects, and it cannot see the form of a loop.</summary>
public sealed partial class BackgroundRuleTests
{
    [Fact]
    public void Only_the_runner_starts_a_process() => Assert.Equal(["ProgramRunner"], FilesWith(ProcessStart()));

    /// <summary>The supervised <c>OperationKeeper</c> awaits each runner of an operation, and reports its failure.</summary>
    [Fact]
    public void No_loop_runs_without_the_supervisor() => Assert.Equal(["RunningOperation"], FilesWith(RawLoop()));

    /// <summary>The control plane has a thread of its own, which must not wait for the thread pool.</summary>
    [Fact]
    public void Only_the_form_for_leaders_and_the_control_plane_wait_for_leadership() =>
        Assert.Equal(["ControlLoop", "QueenControlHost", "LeaderLoop"], FilesWith(Leadership()));

    private static string[] FilesWith(Regex call) => [.. ProductSources.All.Where(one => call.IsMatch(one.Code)).Select(one => one.Name)];

    [GeneratedRegex(@"\bProcess\.Start\(|\bStartInfo\b")]
    private static partial Regex ProcessStart();

    [GeneratedRegex(@"\bPeriodicTimer\b|\.Unsupervised\(|\.RunAsync\(_?stop(ping)?\.Token\)")]
    private static partial Regex RawLoop();

    [GeneratedRegex(@"\.WaitForLeadershipAsync\(")]
    private static partial Regex Leadership();
}
