using Xunit;

namespace Hive.Scenarios;

[InQuickRun]
public sealed class ReplayTests(ReplayTests.Played played) : IClassFixture<ReplayTests.Played>
{
    private static readonly Scenario[] Selected = [.. Scenario.Written().Where(scenario => scenario.IsSelected)];

    public static TheoryData<string> Names => [.. Selected.Select(scenario => scenario.FullName)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Hive_shows_what_Kubernetes_showed(string scenario) =>
        Assert.True(played.Problems[scenario].Length == 0, played.Problems[scenario]);

    /// <summary>All scenarios share one queen, and run side by side.</summary>
    public sealed class Played : IAsyncLifetime
    {
        public Dictionary<string, string> Problems { get; private set; } = [];

        public async Task InitializeAsync() => Problems = await Replay.AllAsync(Selected, Recordings.OfWritten(), routineInOneOf: 10);

        public Task DisposeAsync() => Task.CompletedTask;
    }
}
