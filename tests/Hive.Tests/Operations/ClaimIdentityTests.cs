using Hive.Objects;
using Hive.Operations;
using Xunit;

namespace Hive.Tests.Operations;

public sealed class ClaimIdentityTests
{
    private static readonly Workflow[] Workflows =
    [
        new ClaimMove("shop", "data", "n2") { HasBegun = true },
        new StandbyMove("shop", "data", "n2") { IsOrdered = true },
        new ClassChange("shop", "data", ToStandby: true) { IsOrdered = true },
    ];

    [Theory]
    [InlineData("another")]
    [InlineData(null)]
    public void Work_fails_when_its_claim_is_deleted_or_made_again(string? laterUid)
    {
        foreach (Workflow workflow in Workflows)
        {
            var first = new OperationRecord(workflow, TimeSpan.Zero);
            OperationRecord begun = first.With(first.Decide(FactsWith("first")), TimeSpan.Zero);

            Decision decision = begun.Decide(FactsWith(laterUid));

            Assert.Contains("deleted meanwhile", Assert.Single(Assert.IsType<Decision.Failed>(decision).Lines).Text);
        }
    }

    private static Facts FactsWith(string? uid)
    {
        object answer = uid is null
            ? new OperationRefusal("not found") { Code = OperationRefusal.NotFound }
            : new PersistentVolumeClaim { Metadata = new() { Namespace = "shop", Name = "data", Uid = uid } };
        var facts = new Facts();
        facts.Add(new Question.OneObject(KindOf<PersistentVolumeClaim>.Definition, "shop", "data"), answer);
        return facts;
    }
}
