using Hive.Objects;
using Xunit;

namespace Hive.Tests;

public sealed class NodeDisputeTests
{
    [Theory]
    [InlineData("10.0.0.11", true)]
    [InlineData("10.0.0.12", true)]
    [InlineData("10.0.0.1", false)]
    [InlineData("0.0.0.12", false)]
    public void Only_the_two_machines_of_a_dispute_claim_the_node(string address, bool claims)
    {
        var dispute = new NodeCondition { Type = NodeDispute.Type, Message = NodeDispute.Describe("n1", "10.0.0.11", "10.0.0.12") };
        var node = new Node { Status = new() { Conditions = [dispute] } };

        Assert.Equal(claims, NodeDispute.IsClaimedBy(node, address));
    }
}
