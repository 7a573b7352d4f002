using Hive.Queen.Peers;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class MemberClaimsTests
{
    private static readonly PeerHello Original = new(new ClusterId(1), new MemberId(3), new MemberId(1), PeerLane.Urgent, "127.0.0.3:1");
    private static readonly PeerHello Other = Original with { Address = "127.0.0.4:1" };

    private bool? _runs = true;

    private MemberClaims Claims() => new(new QueenLimits(), (_, _) => _runs, _ => "https://" + Original.Address, _ => false);

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(null, false, false)]
    [InlineData(false, true, false)]
    public void New_address_is_a_move_only_if_nothing_runs_at_the_old_one(bool? runs, bool isAdmitted, bool isCopy)
    {
        MemberClaims claims = Claims();
        Assert.Null(claims.Admit(Original));
        _runs = runs;
        Assert.Equal((isAdmitted, isCopy), (claims.Admit(Other) is null, claims.IsCopy(Other)));
    }

    [Fact]
    public void Published_address_wins_over_a_copy_that_called_first()
    {
        MemberClaims claims = Claims();
        Assert.Null(claims.Admit(Other));
        Assert.Null(claims.Admit(Original));
        Assert.Equal((true, false), (claims.IsCopy(Other), claims.IsCopy(Original)));
    }

    [Fact]
    public async Task Copy_is_named_and_stays_out_while_the_original_restarts()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, later: 1);
        await cluster.MustPutAsync(2, "key", "before");
        await cluster.KillAsync(2);
        CopyThirdMember(cluster);
        cluster.OptionsOf = (at, options) => options with { Self = LocalCluster.IdOf(Math.Min(at, 2)), PeerAddresses = [] };
        for (int at = 0; at < 2; at++) await cluster.KillAsync(at);
        for (int at = 0; at < 3; at++) await cluster.StartMemberAsync(at);
        await cluster.MustPutAsync(2, "key", "before");
        await cluster.StartMemberAsync(3);
        string both = $"queen-3: {cluster.EndPointOf(2)} and {cluster.EndPointOf(3)}";
        bool Names(int at) => cluster[at].Status.Copies.Any(line => line.Contains(both, StringComparison.Ordinal));
        await cluster.Eventually(() => Names(0) && Names(1), "both machines are named");

        await cluster.KillAsync(2);
        await cluster.MustPutAsync(0, "key", "after");
        await cluster.StartMemberAsync(2);

        Assert.Equal("after", await cluster.ReadAsync(2, "key"));
        Assert.Equal(0, cluster[3].Status.Elections.LeadersSeen);
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, null, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void Only_the_leader_admits_a_former_machine_again_and_only_while_the_holder_is_silent(
        bool leads, bool? holderRuns, bool isAdmitted)
    {
        string published = Original.Address;
        var claims = new MemberClaims(new() { CopyReported = TimeSpan.Zero }, (_, _) => _runs, _ => "https://" + published, _ => leads);
        Assert.Null(claims.Admit(Original));
        published = Other.Address;
        Assert.Null(claims.Admit(Other));
        Assert.NotNull(claims.Admit(Original));

        _runs = holderRuns;

        Assert.Equal((isAdmitted, isAdmitted), (claims.Admit(Original) is null, claims.IsCopy(Other)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Original_returns_when_its_copy_is_gone_and_loses_none_of_its_writes(bool isBlackout)
    {
        var limits = new QueenLimits { CopyReported = TimeSpan.FromSeconds(1) };
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, limits, later: 1, start: false);
        cluster.OptionsOf = (at, options) => options with
        {
            Self = LocalCluster.IdOf(Math.Min(at, 2)),
            ClientUrls = [$"http://127.0.0.{at + 1}:2379"],
            PeerAddresses = [KeyValuePair.Create(LocalCluster.IdOf(Math.Min(at, 2)), $"{cluster.EndPointOf(at)}")],
        };
        Task UntilPublishedAsync(int at) => cluster.Eventually(async () =>
        {
            await cluster.MustPutAsync(0, "turn", $"{at}");
            return cluster[0].Status.Members.Any(member => member.ClientUrls.Contains($"http://127.0.0.{at + 1}:2379"));
        }, $"machine {at} is in the membership");
        for (int at = 0; at < 3; at++) await cluster.StartMemberAsync(at);
        for (int at = 0; at < 3; at++) await UntilPublishedAsync(at);
        await cluster.KillAsync(2);
        CopyThirdMember(cluster);
        await cluster.StartMemberAsync(3);
        await UntilPublishedAsync(3);
        await cluster.MustPutAsync(1, "key", "before");
        if (isBlackout) await cluster.KillAsync(1);
        await cluster.MustPutAsync(3, "key", "written at the copy");
        if (isBlackout)
        {
            // Only two members that lack the write come back first.
            await cluster.KillAsync(0);
            await cluster.KillAsync(3);
            await cluster.StartMemberAsync(1);
            await cluster.StartMemberAsync(2);
            await cluster.Eventually(() => cluster[1].Alarm.Stall.Cause != default || cluster[1].Status.IsLeader, "several elections");
            Assert.False(cluster[1].Status.IsLeader);
            await cluster.StartMemberAsync(0);
        }
        else
        {
            await cluster.StartMemberAsync(2);
            await cluster.Eventually(() => cluster.Running.Count(member => member.Status.Copies.Any()) >= 2, "the original is refused");
            await cluster.KillAsync(3);
        }

        await UntilPublishedAsync(2);
        Assert.Equal("written at the copy", await cluster.ReadAsync(2, "key"));
    }

    [Fact]
    public void Former_address_follows_all_that_earlier_releases_read()
    {
        var before = new MemberAttributes("q", ["https://a:1"], []) { Entries = 4, Quota = 5 };
        ReadOnlyMemory<byte> moved = (before with { FormerPeer = "https://b:1" }).Encode();

        Assert.True(moved.Span.StartsWith(before.Encode().Span));
        Assert.Equal(("https://b:1", ""), (MemberAttributes.Decode(moved).FormerPeer, MemberAttributes.Decode(before.Encode()).FormerPeer));
    }

    private static void CopyThirdMember(LocalCluster cluster)
    {
        foreach (string file in Directory.GetFiles(cluster.DirectoryOf(2), "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(cluster.DirectoryOf(3), Path.GetRelativePath(cluster.DirectoryOf(2), file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }
}
