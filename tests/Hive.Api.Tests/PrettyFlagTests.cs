using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Python's client writes flags as <c>True</c> and <c>False</c>.</summary>
public sealed class PrettyFlagTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    [Theory]
    [InlineData("True", true)]
    [InlineData("False", false)]
    public async Task Flag_decides_whether_the_answer_is_indented(string flag, bool isIndented)
    {
        string answer = await api.Admin.GetStringAsync(new Uri($"/api/v1/namespaces/default?pretty={flag}", UriKind.Relative));

        Assert.Equal(isIndented, answer.StartsWith("{\n", StringComparison.Ordinal));
    }
}
