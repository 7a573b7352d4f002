using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.History;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Store;
using Hive.Timeline;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static Hive.Api.Tests.Hosting.TimelineFixture;

namespace Hive.Api.Tests;

/// <summary>The timeline's files: their bounds, their Secrets, and what happens when they are damaged.</summary>
public sealed class TimelineDiskTests
{
    private const string Secrets = "/api/v1/namespaces/default/secrets";

    private static string Content(TimelineFixture queen) =>
        string.Concat(queen.Files.Select(file => File.ReadAllText(file, Encoding.Latin1)));

    private static void WriteUnseen(TimelineFixture queen, string name)
    {
        var put =
            new PutOperation(Encoding.UTF8.GetBytes($"/registry/configmaps/default/{name}"), """{"data":{"value":"x"}}"""u8.ToArray());
        Assert.True(queen.Api.Queen.ProposeAsync(new MutateCommand(put), default).AsTask().IsCompletedSuccessfully);
    }

    private static void CopySample(string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (string file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "testdata", "timeline-1")))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }
    }

    /// <summary>A queen wrote the sample. Never replace it; a new version of the format gets a sample of its own.</summary>
    [Fact]
    public void The_sample_of_the_first_format_opens()
    {
        string folder = Directory.CreateTempSubdirectory("hive-timeline-").FullName;
        CopySample(folder);
        var store = new TimelineStore(folder, "hive-dev", NullLogger.Instance);
        store.Open();
        TimelineEntry[] entries = [.. store.Look(index => index.All.ToArray())
            .Select(slot => RecordEntries.Of(store.Load(slot)!, slot.Family, slot.Name, EncryptionKeys.None)).OfType<TimelineEntry>()];
        Directory.Delete(folder, recursive: true);
        Assert.Equal((1, 1), (store.Coverage.Spans.Length, store.Coverage.Oldest!.Value.After));
        Assert.Contains(entries, entry => entry is { Type: EntryType.Elected, Summary: "queen-1 became the leader in term 1" });
        Assert.Contains(entries, entry => entry is { User: "hive-admin", Changes: [{ Path: ".spec.replicas" }] });
        Assert.Contains(entries, entry => entry is { Type: EntryType.Crashed, Lines: ["one", "two"] });
    }

    [Fact]
    public async Task A_torn_end_is_ignored()
    {
        await using TimelineFixture queen = await StartAsync();
        await queen.SetAsync("one", "1");
        await queen.RestartAsync(() => File.AppendAllBytes(queen.Files[^1], File.ReadAllBytes(queen.Files[^1])[16..100]));
        await queen.SetAsync("one", "2");
        await queen.RestartAsync();
        Assert.Equal(["changed one", "created one"], await queen.ToldAsync());
        Assert.Empty(queen.Logged);
    }

    [Fact]
    public async Task A_damaged_record_is_logged_and_becomes_a_gap()
    {
        await using TimelineFixture queen = await StartAsync();
        await queen.SetAsync("one", "1");
        await queen.SetAsync("two", "marker");
        await queen.SetAsync("three", "1");
        await queen.RestartAsync(() => File.WriteAllText(queen.Files[^1],
            File.ReadAllText(queen.Files[^1], Encoding.Latin1).Replace("marker", "mArker", StringComparison.Ordinal), Encoding.Latin1));
        Assert.Equal(["created three", "gap", "created one"], await queen.ToldAsync());
        Assert.Contains("is damaged", Assert.Single(queen.Logged), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lost_file_is_logged_and_becomes_a_gap()
    {
        await using TimelineFixture queen = await StartAsync();
        await queen.SetAsync("one", "1");
        await queen.RestartAsync();
        await queen.SetAsync("two", "1");
        await queen.RestartAsync(() => File.Delete(queen.Files[^1]));
        await queen.SetAsync("three", "1");
        Assert.Equal(["created three", "gap", "created one"], await queen.ToldAsync());
        Assert.Contains("is damaged", Assert.Single(queen.Logged), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_queen_fills_its_gap_from_the_store()
    {
        await using TimelineFixture queen = await StartAsync();
        await queen.RestartAsync(() => WriteUnseen(queen, "unseen"));
        await queen.SetAsync("one", "1");
        Assert.Equal(["created one", "gap"], await queen.ToldAsync());
        using var stop = new CancellationTokenSource();
        Task filling =
            new GapFiller(queen.Api.Timeline!, queen.Api.Queen, queen.Api.Storage, queen.Api.Admin, () => [], TimeProvider.System)
            .RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        await Poll.UntilAsync(async () => await queen.ToldAsync() is ["created one", "created unseen"],
            "both objects in the timeline");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => filling);
    }

    [Fact]
    public async Task A_failing_disk_stops_no_write_and_leaves_a_gap()
    {
        await using TimelineFixture queen = await StartAsync();
        await queen.SetAsync("one", "1");
        await queen.RestartAsync(() =>
        {
            Directory.Move(queen.Folder, queen.Folder + ".away");
            File.WriteAllText(queen.Folder, "no folder");
        });
        await queen.SetAsync("two", "1");
        Assert.Contains("cannot keep its timeline", $"{(await queen.Api.GetAsync("/hive/v1/timeline"))["note"]}", StringComparison.Ordinal);
        Assert.Contains("goes on without it", Assert.Single(queen.Logged), StringComparison.Ordinal);
        await queen.RestartAsync(() =>
        {
            File.Delete(queen.Folder);
            Directory.Move(queen.Folder + ".away", queen.Folder);
        });
        await queen.SetAsync("three", "1");
        Assert.Equal(["created three", "gap", "created one"], await queen.ToldAsync());
    }

    [Fact]
    public async Task Files_of_a_later_version_are_left_alone()
    {
        const string Later = "HIVETIMELINE\0\0\0\u0002later";
        await using TimelineFixture queen = await StartAsync(prepare: folder =>
            File.WriteAllText(Path.Combine(Directory.CreateDirectory(folder).FullName, "00000001.records"), Later));
        Assert.Contains("later version", $"{(await queen.Api.GetAsync("/hive/v1/timeline"))["note"]}", StringComparison.Ordinal);
        Assert.Equal(Later, Content(queen));
    }

    [Fact]
    public async Task The_timeline_of_an_earlier_cluster_with_the_same_revisions_is_dropped()
    {
        await using TimelineFixture earlier = await StartAsync();
        await earlier.SetAsync("foreign", "1");
        await earlier.RestartAsync();
        await earlier.SettleAsync();
        await using TimelineFixture queen = await StartAsync(prepare: folder =>
        {
            Directory.CreateDirectory(folder);
            foreach (string file in earlier.Files.Append(Path.Combine(earlier.Folder, TimelineState.FileName)))
            {
                File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
            }
        });
        await queen.SetAsync("own", "1");
        Assert.Equal(["created own"], await queen.ToldAsync());
        Assert.DoesNotContain("foreign", Content(queen), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_keeps_the_versions_that_it_has_discarded()
    {
        await using TimelineFixture queen = await StartAsync();
        long then = await queen.SetAsync("one", "after the backup");
        await queen.RestartAsync(() =>
        {
            Command[] restore = [new MutateCommand(new DeleteOperation("/registry/configmaps/default/one"u8.ToArray())),
                new AdvanceRevisionCommand(new Revision(1_000_000))];
            Assert.All(restore, command => Assert.True(queen.Api.Queen.ProposeAsync(command, default).AsTask().IsCompletedSuccessfully));
        });
        await queen.SetAsync("two", "1");
        Assert.Equal(["created two", "gap", "created one"], await queen.ToldAsync());
        Assert.Equal("after the backup", await queen.ValueAtAsync(then, "one"));
    }

    [Fact]
    public async Task A_busy_object_keeps_the_files_within_their_size_and_pushes_out_no_other()
    {
        await using TimelineFixture queen = await StartAsync();
        await queen.ConfigureAsync(SettingTable.TimelineSize, "8Mi");
        long then = await queen.SetAsync("calm", "kept");
        await queen.Api.DeleteAsync($"{Maps}/calm");
        var busy = new List<long>();
        for (int step = 0; step < 60; step++)
        {
            busy.Add(await queen.SetAsync("busy", new string((char)('a' + (step % 26)), 200_000)));
            await queen.SettleAsync();
        }
        await queen.CompactAsync();
        await queen.RestartAsync();
        await queen.SettleAsync();
        Assert.InRange(queen.Files.Sum(file => new FileInfo(file).Length), 4 << 20, 8 << 20);
        Assert.Equal(("kept", 'd'), (await queen.ValueAtAsync(then, "calm"), (await queen.ValueAtAsync(busy[55], "busy"))[0]));
        await queen.Api.GetAsync($"/history/{busy[1]}{Maps}/busy", HttpStatusCode.Gone);
        using HttpResponseMessage list = await queen.Api.Admin.GetAsync(new Uri($"/history/{busy[1]}{Maps}", UriKind.Relative));
        Assert.Contains("shown as they are now: configmaps/default/busy", $"{list.Headers.Warning}", StringComparison.Ordinal);
        Assert.Empty(queen.Logged);
    }

    [Fact]
    public async Task Old_records_leave_the_answers_and_the_disk()
    {
        await using TimelineFixture queen = await StartAsync();
        long then = await queen.SetAsync("one", "expired");
        await queen.Api.DeleteAsync($"{Maps}/one");
        DateTime written = DateTime.UtcNow;
        await queen.RestartAsync();
        await Poll.UntilAsync(() => DateTime.UtcNow > written.AddSeconds(1.1), "the next second");
        await queen.CompactAsync();
        await queen.ConfigureAsync(SettingTable.KeepTimeline, "1s");
        Assert.Empty(await queen.ToldAsync());
        Assert.DoesNotContain("expired", Content(queen), StringComparison.Ordinal);
        await queen.Api.GetAsync($"/history/{then}{Maps}/one", HttpStatusCode.Gone);
    }

    [Fact]
    public async Task A_clock_that_is_far_ahead_expires_nothing()
    {
        await using TimelineFixture queen = await StartAsync(new ShiftedClock { Shift = TimeSpan.FromHours(2) });
        await queen.SetAsync("one", "1");
        await queen.ConfigureAsync(SettingTable.KeepTimeline, "1h");
        Assert.Equal(["created one"], await queen.ToldAsync());
    }

    [Fact]
    public async Task Turning_the_timeline_off_deletes_it()
    {
        await using TimelineFixture queen = await StartAsync();
        await queen.SetAsync("one", "1");
        await queen.ConfigureAsync(SettingTable.KeepTimeline, "0s");
        await queen.SetAsync("two", "1");
        Assert.Contains("turned off", $"{(await queen.Api.GetAsync("/hive/v1/timeline"))["note"]}", StringComparison.Ordinal);
        Assert.Empty(queen.Files);
    }

    [Fact]
    public async Task Secrets_are_encrypted_on_disk_and_outlive_their_key()
    {
        await using TimelineFixture queen = await StartAsync();
        await queen.Api.PostAsync(Secrets, """{"metadata":{"name":"db"},"data":{"password":"b2xkb2xk"}}""");
        long then = queen.Revision;
        await queen.Api.PatchAsync($"{Secrets}/db", """{"data":{"password":"bmV3bmV3"}}""");
        await queen.SettleAsync();
        Assert.Contains(":one:", Content(queen), StringComparison.Ordinal);
        string key = Convert.ToBase64String([.. Enumerable.Repeat((byte)7, EncryptionKey.Bytes)]);
        await queen.Api.Admin.AskAsync("POST /hive/v1/encryption/keys", 200, $$"""{"name":"two","key":"{{key}}"}""");
        foreach (string step in (string[])["keys/two/use", "rewrite", "keys/one/forget"])
        {
            await queen.Api.Admin.AskAsync($"POST /hive/v1/encryption/{step}", 200);
        }
        await queen.CompactAsync();

        Assert.DoesNotMatch("b2xkb2xk|bmV3bmV3|password|:one:", Content(queen));
        Assert.Equal("b2xkb2xk", $"{(await queen.Api.GetAsync($"/history/{then}{Secrets}/db"))["data"]!["password"]}");
        JsonNode[] entries = await queen.EntriesAsync("resource=secrets");
        Assert.Equal(2, entries.Length);
        Assert.Equal(".data.password", $"{entries[0]["changes"]![0]!["path"]}");
        Assert.DoesNotMatch("b2xkb2xk|bmV3bmV3", entries[0].ToJsonString());
    }
}
