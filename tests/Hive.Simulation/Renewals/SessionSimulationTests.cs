using Xunit;

namespace Hive.Simulation.Renewals;

public sealed class SessionSimulationTests
{
    private const string Unsafe = "fenced-pod-stops-before-session-ends";
    private static readonly ulong FaultCount = (ulong)Enum.GetValues<SessionFault>().Length;

    [Fact]
    public void No_seed_breaks_a_promise_about_sessions()
    {
        for (ulong seed = 0; seed < 3 * FaultCount; seed++)
        {
            RunResult result = Run.Execute(new RunOptions(seed) { Scenario = Scenario.Sessions });
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }

    [Theory]
    [InlineData(nameof(Mutant.SessionsExpireByLogTime), nameof(SessionFault.SlowDisks), "fenced-pod-keeps-running")]
    [InlineData(nameof(Mutant.SessionsExpireByLogTime), nameof(SessionFault.CommonPauses), "calling-drone-keeps-session")]
    [InlineData(nameof(Mutant.PausesCountAgainstSessions), nameof(SessionFault.CommonPauses), "calling-drone-keeps-session")]
    [InlineData(nameof(Mutant.LateRenewalIsRefused), nameof(SessionFault.SlowNetwork), "fenced-pod-keeps-running")]
    [InlineData(nameof(Mutant.DeposedLeaderRenewsSessions), nameof(SessionFault.Partitions), Unsafe)]
    [InlineData(nameof(Mutant.ExpiredSessionIsRenewed), nameof(SessionFault.Partitions), Unsafe)]
    [InlineData(nameof(Mutant.NewLeaderShortensSessions), nameof(SessionFault.Partitions), Unsafe)]
    [InlineData(nameof(Mutant.LeasesAreRenewedByLog), nameof(SessionFault.SlowDisks), "calling-client-keeps-lease")]
    [InlineData(nameof(Mutant.NewLeaderShortensLeases), nameof(SessionFault.Partitions), "lease-lasts-as-promised")]
    [InlineData(nameof(Mutant.ExpiredLeaseIsRenewed), nameof(SessionFault.Partitions), "lease-lasts-as-promised")]
    public void Known_bug_is_found(string mutant, string fault, string promise)
    {
        var first = (ulong)Enum.Parse<SessionFault>(fault);
        IEnumerable<string?> broken = Enumerable.Range(0, 40)
            .Select(round => new RunOptions(first + ((ulong)round * FaultCount), Enum.Parse<Mutant>(mutant)))
            .Select(options => Run.Execute(options).Broken);

        Assert.Equal(promise, broken.FirstOrDefault(one => one == promise));
    }
}
