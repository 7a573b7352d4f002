using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

public sealed class TokenKeeperTests
{
    [Fact]
    public async Task Token_is_renewed_early_and_used_until_it_expires_if_no_queen_answers()
    {
        var queens = new QueensInMemory();
        var clock = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(56));
        var tokens = new TokenKeeper(queens, clock);
        Pod pod = TestPods.Web("p");
        async Task<string?> Get() => (await tokens.GetAsync(pod, "", 3600, CancellationToken.None)).Value;
        Assert.Equal("token-1", await Get());
        clock.Advance(TimeSpan.FromMinutes(47));
        Assert.Equal("token-1", await Get());
        clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("token-2", await Get());
        queens.Unreachable = true;
        clock.Advance(TimeSpan.FromMinutes(59));
        Assert.Equal("token-2", await Get());
        clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Null(await Get());
        queens.Unreachable = false;
        tokens.Forget(new PodUid(pod.Metadata.Uid));
        Assert.Equal("token-3", await Get());
    }

    [Fact]
    public async Task Token_is_replaced_when_the_clock_goes_back()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(56));
        var tokens = new TokenKeeper(new QueensInMemory(), clock);
        Pod pod = TestPods.Web("p");
        Assert.Equal("token-1", (await tokens.GetAsync(pod, "", 3600, CancellationToken.None)).Value);
        clock.AdjustTime(clock.GetUtcNow() - TimeSpan.FromHours(2));
        Assert.Equal("token-2", (await tokens.GetAsync(pod, "", 3600, CancellationToken.None)).Value);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(2, true)]
    [InlineData(-2, true)]
    public async Task Token_from_a_queen_with_a_wrong_clock_is_replaced_soon(int hours, bool isReplaced)
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(56));
        byte[] claims = System.Text.Encoding.UTF8.GetBytes($$"""{"iat":{{clock.GetUtcNow().AddHours(hours).ToUnixTimeSeconds()}}}""");
        var queens = new QueensInMemory { TokenPrefix = $"head.{System.Buffers.Text.Base64Url.EncodeToString(claims)}." };
        var tokens = new TokenKeeper(queens, clock);
        Pod pod = TestPods.Web("p");
        string? first = (await tokens.GetAsync(pod, "", 3600, CancellationToken.None)).Value;
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(isReplaced, first != (await tokens.GetAsync(pod, "", 3600, CancellationToken.None)).Value);
    }
}
