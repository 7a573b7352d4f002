using Hive.Drone.Serving;
using Hive.Drone.Serving.Streams;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Xunit;

namespace Hive.Drone.Tests.Serving;

/// <summary>A drone reads the flags of a query as kube-apiserver does.</summary>
public sealed class QueryFlagTests
{
    [Theory]
    [InlineData("True", true)]
    [InlineData("TRUE", true)]
    [InlineData("1", true)]
    [InlineData("", true)]
    [InlineData("False", false)]
    [InlineData("0", false)]
    public void Commands_and_logs_read_a_flag_alike(string text, bool expected)
    {
        var query = new QueryCollection(QueryHelpers.ParseQuery($"stdin=true&stdout={text}&follow={text}"));

        CommandOptions command = CommandOptions.TryRead(query, out _)!;
        LogQuery log = LogQuery.TryRead(query, DateTimeOffset.UnixEpoch, out _)!;

        Assert.Equal((expected, expected), (command.Output, log.Follow));
        Assert.Equal((false, false), (command.Terminal, log.Previous));
    }
}
