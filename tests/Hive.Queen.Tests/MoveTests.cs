using System.Collections.Immutable;
using Hive.Queen.Moves;
using Hive.Raft;
using Hive.TestKit;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>Copies and moves of members over real connections. Machine <c>n + size</c> is the second machine of member <c>n</c>.</summary>
public sealed class MoveTests
{
    private const int Copy = 5;

    private static readonly QueenLimits Quick = new()
    {
        PublicationCheck = TimeSpan.FromMilliseconds(200),
        Moves = new MoveLimits { SilenceTicks = 50, CopySilenceTicks = 150 },
    };

    [Fact]
    public async Task Copy_is_named_and_stays_out_while_the_original_restarts()
    {
        var patient = new QueenLimits { Moves = new MoveLimits { SilenceTicks = 100_000, CopySilenceTicks = 100_000 } };
        await using LocalCluster cluster = await StartAsync(3, patient);
        await CopyAsync(cluster, 2);
        await cluster.StartMemberAsync(2);
        await cluster.StartMemberAsync(Copy);
        await UntilWarnedAsync(cluster, $"queen-3: {cluster.EndPointOf(2)} and {cluster.EndPointOf(Copy)}");

        await cluster.KillAsync(2);
        await cluster.MustPutAsync(0, "key", "after");
        await cluster.StartMemberAsync(2);

        Assert.Equal("after", await cluster.ReadAsync(2, "key"));
        Assert.Equal(0, cluster[Copy].Status.Elections.LeadersSeen);
    }

    [Fact]
    public async Task Copy_and_a_lagging_member_elect_no_leader()
    {
        await using LocalCluster cluster = await StartAsync(3, Quick);
        await CopyAsync(cluster, 2);
        await cluster.StartMemberAsync(2);
        await cluster.KillAsync(1);
        await cluster.MustPutAsync(0, "key", "acknowledged");
        await cluster.KillAsync(0);
        await cluster.KillAsync(2);

        await StartWithoutLeaderAsync(cluster, 1, Copy);

        await UntilWarnedAsync(cluster, "hive recover");
        await cluster.StartMemberAsync(0);
        Assert.Equal("acknowledged", await cluster.ReadAsync(1, "key"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Original_returns_when_its_copy_is_gone_and_loses_none_of_its_writes(bool isBlackout)
    {
        await using LocalCluster cluster = await StartAsync(3, Quick);
        await CopyAsync(cluster, 2);
        await cluster.StartMemberAsync(Copy);
        await UntilPublishedAsync(cluster, Copy);
        if (isBlackout) await cluster.KillAsync(1);
        await cluster.MustPutAsync(Copy, "key", "written at the copy");
        if (isBlackout)
        {
            await cluster.KillAsync(0);
            await cluster.KillAsync(Copy);
            await StartWithoutLeaderAsync(cluster, 1, 2);
            await cluster.StartMemberAsync(0);
        }
        else
        {
            await cluster.StartMemberAsync(2);
            await UntilWarnedAsync(cluster, "two machines claim to be ");
            await cluster.KillAsync(Copy);
        }

        await UntilPublishedAsync(cluster, 2);
        Assert.Equal("written at the copy", await cluster.ReadAsync(2, "key"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Member_of_a_small_cluster_moves_by_its_own_cluster_file(int size)
    {
        await using LocalCluster cluster = await StartAsync(size, Quick);
        await CopyAsync(cluster, 0);

        await cluster.StartMemberAsync(size);

        await UntilPublishedAsync(cluster, size);
        Assert.Equal("before", await cluster.ReadAsync(size, "key"));
    }

    [Fact]
    public async Task Moved_majority_waits_until_the_last_cluster_file_agrees()
    {
        await using LocalCluster cluster = await StartAsync(3, Quick);
        await CopyAsync(cluster, 1);
        await CopyAsync(cluster, 2);
        NameInClusterFiles(cluster, 0, 4, 5);
        await StartWithoutLeaderAsync(cluster, 4, 5);
        await UntilWarnedAsync(cluster, "waits for queen-1.");

        await cluster.KillAsync(0);
        await cluster.StartMemberAsync(0);

        await UntilPublishedAsync(cluster, 4);
        await UntilPublishedAsync(cluster, 5);
        Assert.Equal("before", await cluster.ReadAsync(5, "key"));
    }

    [Fact]
    public async Task All_members_move_without_their_marks()
    {
        await using LocalCluster cluster = await StartAsync(3, Quick);
        for (int at = 0; at < 3; at++) await CopyAsync(cluster, at);
        for (int at = 3; at < 6; at++) File.Delete(Path.Combine(cluster.DirectoryOf(at), "mark"));
        NameInClusterFiles(cluster, 3, 4, 5);

        for (int at = 3; at < 6; at++) await cluster.StartMemberAsync(at);

        await UntilPublishedAsync(cluster, 3);
        Assert.Equal("before", await cluster.ReadAsync(3, "key"));
    }

    [Fact]
    public async Task Operator_gives_each_running_member_another_name_for_its_address()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        await cluster.UntilAnnouncedAsync();
        foreach (QueenMember member in cluster[0].Status.Members)
        {
            string alias = member.PeerUrls[0].Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
            var attributes = new MemberAttributes(member.Name, [alias], member.ClientUrls) { Entries = member.Entries };
            await cluster.Eventually(
                async () => await cluster[0].UpdateMemberAsync(member.Id, attributes, default) is (QueenCode.Ok, MembershipOutcome.Ok, _),
                "the update");
        }

        int leader = await cluster.LeaderAsync();
        for (int at = 0; at < 3; at++) await cluster.MustPutAsync(at, "key", "value");
        await cluster.KillAsync(leader);

        Assert.Equal("value", await cluster.ReadAsync((leader + 1) % 3, "key"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Member_without_a_cluster_file_starts_at_the_address_that_an_operator_gave_it(int placesAfterLeader)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, LocalCluster.SteadyLeader, later: 3);
        await cluster.UntilAnnouncedAsync();
        await cluster.MustPutAsync(0, "key", "before");
        int leader = await cluster.LeaderAsync();
        int at = (leader + placesAfterLeader) % 3;
        QueenMember member = cluster[leader].Status.Members[at];
        var moved = new MemberAttributes(member.Name, [$"tcp://{cluster.EndPointOf(at + 3)}"], []) { Entries = member.Entries };

        MembershipResult update = await cluster[leader].UpdateMemberAsync(member.Id, moved, default);
        await CopyAsync(cluster, at);
        cluster.OptionsOf = (_, options) => options with { Self = member.Id };
        await cluster.StartMemberAsync(at + 3);

        Assert.Equal((QueenCode.Ok, MembershipOutcome.Ok), (update.Code, update.Outcome));
        Assert.Equal("before", await cluster.ReadAsync(at + 3, "key"));
    }

    [Fact]
    public void Mark_of_a_move_follows_all_that_earlier_releases_read()
    {
        var before = new MemberAttributes("q", ["https://a:1"], []) { Entries = 4, Quota = 5 };
        ReadOnlyMemory<byte> moving = (before with { IsMoving = true }).Encode();
        byte[] withFormerAddress = [.. before.Encode().Span, 1, 0, (byte)'b'];

        Assert.True(moving.Span.StartsWith(before.Encode().Span));
        Assert.True(MemberAttributes.Decode(moving).IsMoving);
        Assert.False(MemberAttributes.Decode(withFormerAddress).IsMoving);
    }

    [Fact]
    public async Task Member_that_never_ran_does_not_block_a_move_of_all_queens()
    {
        await using LocalCluster cluster = await StartAsync(3, Quick);
        var unstarted = new MemberId(9);
        MemberAttributes attributes = MemberAttributes.None with { PeerUrls = [$"tcp://127.0.0.1:{FreePorts.Take(1)[0]}"] };
        var addition = MembershipChange.Of(new SetMember(unstarted, MemberKind.JoiningVoter, attributes.Encode()));
        await cluster[0].ChangeMembershipAsync(addition, default);
        await cluster.Eventually(() => cluster.Running.All(member => member.Status.Members.Length == 4), "the added member");
        for (int at = 0; at < 3; at++) await cluster.MustPutAsync(at, "key", "before");
        for (int at = 0; at < 3; at++) await CopyAsync(cluster, at);

        NameInClusterFiles(cluster, 3, 4, 5);
        for (int at = 3; at < 6; at++) await cluster.StartMemberAsync(at);

        await UntilPublishedAsync(cluster, 3);
        var removal = MembershipChange.Of(new RemoveMember(unstarted));
        Assert.Equal((QueenCode.Ok, MembershipOutcome.Ok), await cluster[3].ChangeMembershipAsync(removal, default));
    }

    [Fact]
    public void Request_for_a_vote_keeps_its_return_address_on_the_wire()
    {
        var request = new VoteRequest(new(1), new(2), new Term(3), new LogIndex(4), new Term(2), false) { ReturnAddress = "[::1]:2380" };
        var wire = new System.Buffers.ArrayBufferWriter<byte>();

        RaftCodec.Write(request, wire);

        Assert.True(RaftCodec.TryRead(wire.WrittenMemory, out RaftMessage? read));
        Assert.Equal(request, read);
    }

    private static async Task<LocalCluster> StartAsync(int size, QueenLimits limits)
    {
        LocalCluster cluster = await LocalCluster.StartAsync(size, limits, later: size, start: false);
        NameInClusterFiles(cluster, [.. Enumerable.Range(0, size)]);
        for (int at = 0; at < size; at++) await cluster.StartMemberAsync(at);
        await cluster.UntilAnnouncedAsync();
        for (int at = 0; at < size; at++) await cluster.MustPutAsync(at, "key", "before");
        return cluster;
    }

    /// <summary>From its next start on, each machine has these machines in its cluster file, and its own address.</summary>
    private static void NameInClusterFiles(LocalCluster cluster, params int[] machines)
    {
        MemberId IdOf(int at) => LocalCluster.IdOf(at % machines.Length);
        string AddressOf(int at) => $"{cluster.EndPointOf(at)}";
        cluster.OptionsOf = (at, options) => options with
        {
            Self = IdOf(at),
            Name = $"queen-{IdOf(at).Value}",
            ClientUrls = [ClientUrlOf(at)],
            PeerAddresses = machines.ToImmutableDictionary(IdOf, AddressOf).SetItem(IdOf(at), AddressOf(at)),
        };
    }

    private static string ClientUrlOf(int at) => $"http://127.0.0.{at + 1}:2379";

    /// <summary>Stops a member, and copies its folder to its second machine.</summary>
    private static async Task CopyAsync(LocalCluster cluster, int at)
    {
        await cluster.KillAsync(at);
        cluster.CopyDirectory(at, at + (cluster.Size / 2));
    }

    private static async Task StartWithoutLeaderAsync(LocalCluster cluster, params int[] machines)
    {
        foreach (int at in machines) await cluster.StartMemberAsync(at);
        await cluster.Eventually(
            () => machines.All(at => cluster[at].Alarm.Stall.Cause != default || cluster[at].Status.Elections.LeadersSeen > 0),
            "seconds of elections");
        Assert.All(machines, at => Assert.Equal(0, cluster[at].Status.Elections.LeadersSeen));
    }

    private static Task UntilWarnedAsync(LocalCluster cluster, string text) => cluster.Eventually(
        () => cluster.Running.SelectMany(member => member.Status.Warnings).Any(line => line.Contains(text, StringComparison.Ordinal)),
        $"a warning with \"{text}\"");

    private static async Task UntilPublishedAsync(LocalCluster cluster, int at)
    {
        bool IsThere(QueenMember member) => member.ClientUrls.Contains(ClientUrlOf(at))
            && member.PeerUrls[0].EndsWith($"{cluster.EndPointOf(at)}", StringComparison.Ordinal);
        await cluster.Eventually(() => cluster.Running.All(queen => queen.Status.Members.Any(IsThere)), $"machine {at} is a member");
        await cluster.MustPutAsync(at, "turn", $"{at}");
    }
}
