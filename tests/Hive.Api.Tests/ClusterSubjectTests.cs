using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

public sealed class ClusterSubjectTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Question = "GET /hive/v1/why?subject=";

    [Theory]
    [InlineData("cluster/store", 200, "healthy")]
    [InlineData("receiver/mail", 200, "hive alert test mail")]
    [InlineData("cluster/stor", 400, "there are: authority, backups")]
    [InlineData("queen/none", 400, "there is no queen/none")]
    [InlineData("pod/web", 400, "give subject=")]
    [InlineData("cluster/store&namespace=default", 400, "no namespace")]
    public async Task Subject_is_explained_or_refused_with_a_reason(string subject, int code, string text) =>
        Assert.Contains(text, $"{await api.Admin.AskAsync(Question + subject, code)}", StringComparison.Ordinal);

    [Fact]
    public async Task User_who_may_not_see_the_queens_is_refused()
    {
        using HttpClient stranger = api.Client(api.Authority.Issue("stranger"));

        await stranger.AskAsync(Question + "queen/none", 403);
    }
}
