using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Primitives;
using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>What users read when the queens and the drones know different histories.</summary>
public sealed class HistoryTests
{
    private static readonly DateTimeOffset Noon = new(2030, 5, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Rollback_names_the_lost_time_its_witnesses_and_the_stopped_pods()
    {
        var facts = new RollbackFacts(Time.From(Noon), Time.From(Noon.AddHours(1)), ["n2"], ["shop/web"]);

        Vital vital = facts.Judge();

        Assert.Equal(("cluster-went-back", Severity.Failure), (vital.Rule, vital.Severity));
        Assert.Contains("their state of 2030-05-01T12:00:00Z", vital.Found, StringComparison.Ordinal);
        Assert.Contains("had seen until 2030-05-01T13:00:00Z: n2", vital.Found, StringComparison.Ordinal);
        Assert.Contains("were stopped: shop/web", vital.Found, StringComparison.Ordinal);
        Assert.Contains("`hive delete configmap cluster-went-back -n kube-system`", vital.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void Rollback_names_no_time_that_nobody_knows()
    {
        Vital vital = new RollbackFacts(KeptUntil: null, SeenUntil: null, ["n2"], []).Judge();

        Assert.Contains("went back to an earlier state", vital.Found, StringComparison.Ordinal);
        Assert.Contains("had seen: n2", vital.Found, StringComparison.Ordinal);
    }

    [Fact]
    public void Queens_from_before_a_recovery_say_when_it_was_and_who_refuses_them()
    {
        Vital vital = new LaterEpochFacts(["n2"], new WallTime(Noon.Ticks)).Judge();

        Assert.Equal(("nodes-follow-recovery", Severity.Failure), (vital.Rule, vital.Severity));
        Assert.Contains("restored at 2030-05-01T12:00:00Z", vital.Found, StringComparison.Ordinal);
        Assert.Contains("take no orders from them: n2", vital.Found, StringComparison.Ordinal);
        Assert.Contains("`hive recover --cluster FILE --name QUEEN`", vital.Advice, StringComparison.Ordinal);
    }
}
