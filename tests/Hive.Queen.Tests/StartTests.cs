using Hive.Journal;
using Hive.Platform;
using Hive.Queen.Archive;
using Hive.Queen.Storage;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>What a member does with the files that it finds.</summary>
public sealed class StartTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-start-").FullName;

    private QueenOptions Options => new()
    {
        Disk = new LinuxDisk(Path.Combine(_folder, "queen")),
        Mark = new MarkPlace(new LinuxDisk(_folder), "queen.founded", "pki/queen.founded"),
        Cluster = new ClusterId(7),
        Self = new MemberId(1),
        Name = "queen",
        InitialMembers = [new QueenMember(new MemberId(1), "queen", [], [], IsLearner: false)],
    };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static IEnumerable<StartFacts> AllFacts() =>
        from bits in Enumerable.Range(0, 128)
        from marked in Enum.GetValues<MemberMemory>().Cast<MemberMemory?>().Append(null)
        let facts = new StartFacts((bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0, (bits & 8) != 0, marked, (bits & 16) != 0,
            (bits & 32) != 0, (bits & 64) != 0)
        where (facts.HasSnapshots || !facts.HasBase) && (facts.HadMark || marked is null)
            && (marked == MemberMemory.Lost || !facts.IsCondemned)
        select facts;

    private async Task RunOnceAsync()
    {
        await using QueenServer queen = await QueenServer.StartAsync(Options);
        await Poll.UntilAsync(() => queen.Status.Level == FormatTable.Newest, "the newest level");
        Assert.Equal(QueenCode.Ok, (await queen.ProposeAsync(LocalCluster.Put("k", "v"), default)).Code);
    }

    private string[] Contents() =>
    [
        .. Directory.GetFiles(_folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(file => file + Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(file)))),
    ];

    private async Task<string> RefusalAsync()
    {
        string[] before = Contents();
        QueenStartException refused = await Assert.ThrowsAsync<QueenStartException>(() => QueenServer.StartAsync(Options));
        Assert.Equal(before, Contents());
        return refused.Message;
    }

    [Fact]
    public void Member_with_peers_trusts_its_past_only_if_its_mark_or_an_earlier_release_vouches_for_it()
    {
        foreach (StartFacts facts in AllFacts().Where(facts => facts.CanHavePeers))
        {
            bool vouched = facts.Marked == MemberMemory.Intact || facts is { HadMark: false, HasJournal: true };
            bool isIntact = vouched && facts is { HasBase: true, IsEndLost: false };
            Assert.True(isIntact == (StartDecision.Of(facts).Memory == MemberMemory.Intact), facts.ToString());
        }
    }

    [Fact]
    public void Member_that_has_run_and_has_neither_journal_nor_mark_knows_that_it_lost_data() => Assert.All(
        AllFacts().Where(facts => facts is { HadMark: true, Marked: null, HasJournal: false }),
        facts => Assert.Equal(MemberMemory.Lost, StartDecision.Of(facts).Memory));

    [Fact]
    public void Member_without_peers_never_discards_files() =>
        Assert.DoesNotContain(AllFacts(), facts => !facts.CanHavePeers && StartDecision.Of(facts).Action == StartAction.Discard);

    [Fact]
    public async Task Only_member_with_an_emptied_folder_refuses_and_names_the_remedies()
    {
        await RunOnceAsync();
        Directory.Delete(Path.Combine(_folder, "queen"), recursive: true);
        QueenStartException refused = await Assert.ThrowsAsync<QueenStartException>(() => QueenServer.StartAsync(Options));
        Assert.Matches("data folder is empty.*hive snapshot restore.*pki/queen.founded", refused.Message);
        File.Delete(Path.Combine(_folder, "queen.founded"));
        await RunOnceAsync();
    }

    [Fact]
    public async Task Folder_states_its_level_and_one_of_a_later_level_is_refused_unchanged()
    {
        await RunOnceAsync();
        string format = Path.Combine(_folder, "queen", "format");
        Assert.Equal(FolderLevel.Encode((int)FormatTable.Newest), await File.ReadAllBytesAsync(format));
        await File.WriteAllBytesAsync(format, FolderLevel.Encode(9));
        await File.WriteAllTextAsync(Path.Combine(_folder, "queen", "snapshots", "unfinished.part"), "of the later version");
        Assert.Contains("needs format level 9", await RefusalAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task File_that_cannot_be_opened_is_refused_with_the_remedy()
    {
        await RunOnceAsync();
        string journal = Path.Combine(_folder, "queen", "journal");
        Directory.Move(journal, journal + ".moved");
        await File.WriteAllTextAsync(journal, "no folder");
        Assert.Contains("start the queen with an empty folder", await RefusalAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Damaged_statement_of_the_level_is_written_again()
    {
        await RunOnceAsync();
        string format = Path.Combine(_folder, "queen", "format");
        await File.WriteAllTextAsync(format,
            (await File.ReadAllTextAsync(format)).Replace($"level {(int)FormatTable.Newest}", "level 8", StringComparison.Ordinal));
        await RunOnceAsync();
        Assert.Equal(FolderLevel.Encode((int)FormatTable.Newest), await File.ReadAllBytesAsync(format));
    }

    [Theory]
    [InlineData(0, 1, 200)]
    [InlineData(0, 2, 6)]
    [InlineData(9, 1, 6)]
    public async Task Member_stops_before_a_committed_entry_of_a_later_version(byte entryKind, byte headerForm, byte command)
    {
        await RunOnceAsync();
        LogIndex later;
        using (QueenStorage storage = QueenStorage.Open(Options, Raft.Membership.Empty))
        {
            var batch = new JournalBatch();
            later = storage.Journal.LastIndex.Next;
            byte[] payload = [headerForm, .. new byte[24], command];
            batch.Append(new JournalEntry(later, storage.Journal.HardState.Term, entryKind, default, payload));
            storage.Journal.Write(batch);
        }
        var failed = new TaskCompletionSource<Exception>();
        await using QueenServer queen = await QueenServer.StartAsync(Options with { Failed = failed.SetResult });
        Assert.IsType<UnknownFormatException>(await failed.Task.WaitAsync(Poll.Limit));
        Assert.Equal(later.Previous, queen.Store.AppliedIndex);
    }

    [Fact]
    public void Archive_of_a_later_level_is_refused()
    {
        byte[] header = ArchiveFormat.Encode(new ArchiveHeader(new ClusterId(7), default));
        header[7] = (byte)'9';
        BitConverter.GetBytes(Journal.Records.Checksums.Extend(uint.MaxValue, header.AsSpan(0, 32))).CopyTo(header, 32);
        Assert.Throws<UnknownFormatException>(() => ArchiveFormat.TryReadHeader(header, out _));
    }
}
