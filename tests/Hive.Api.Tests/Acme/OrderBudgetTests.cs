using Hive.Acme;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests.Acme;

public sealed class OrderBudgetTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    private static readonly string Authority = AcmeSecrets.Digest(ClusterSettings.Defaults.Get(AcmeSettings.Directory));

    [Theory]
    [InlineData(39, false)]
    [InlineData(40, true)]
    public void Open_orders_of_all_namespaces_are_bounded(int namespaces, bool mustQueue)
    {
        OrderBudget budget = BudgetOf(Enumerable.Range(0, namespaces).Select(space => new CertificateRecord($"n{space}", "web", "", [])
        {
            Status = new(OrderPhase.Ordering, "", ""),
            Order = new(Authority, [.. Enumerable.Range(0, 100).Select(host => $"h{host}.n{space}.test")], false, "", Now, []),
        }));
        Assert.Equal(mustQueue, budget.MustQueue("late", ["late.test"]));
    }

    [Fact]
    public void Spent_share_is_counted_once_in_a_round_and_for_its_namespace_only()
    {
        int reads = 0;
        OrderBudget budget =
            BudgetOf(Enumerable.Range(0, 240).Select(_ => new CertificateRecord("a", $"s{reads++}", "", [new(Authority, Now, [])])));
        Assert.NotNull(budget.Refusal("a", []));
        int first = reads;

        Assert.NotNull(budget.Refusal("a", []));

        Assert.Equal(first, reads);
        Assert.Null(budget.Refusal("b", []));
    }

    private static OrderBudget BudgetOf(IEnumerable<CertificateRecord> all) => new(all, HostHolds.None, ClusterSettings.Defaults, Now);
}
