using System.Text;
using Hive.Platform;
using Xunit;

namespace Hive.Tests.Loops;

public sealed class MemberReportTests
{
    [Fact]
    public async Task Report_arrives_unchanged()
    {
        var sent = new MemberReport
        {
            Disk = new(10, 0),
            CertificateSeconds = 0,
            Snapshots = new(null, HasFailed: false),
            Backups = new(60, 0, null, IsDamaged: true),
            Store = new(0, 9),
            Digest = new(7, 3, Differs: true),
            SlowWriteMilliseconds = 8000,
            KeepsDivergedFiles = true,
            Loops = [new("routes", 3, null, 20, "a bug")],
        };

        MemberReport read = (await ReadAsync(MemberReportCodec.Write(sent), MemberReport.MediaType))!;

        Assert.Equal(sent.Loops, read.Loops);
        Assert.Equal(sent, read with { Loops = sent.Loops });
    }

    [Fact]
    public async Task Metrics_of_an_earlier_release_give_its_facts_and_no_fault()
    {
        const string Page = """
            # HELP hive_member_stalled 1
            hive_member_stalled 0
            hive_disk_capacity_bytes 10
            hive_disk_available_bytes 7
            hive_snapshot_failed 0
            hive_snapshot_age_seconds 5
            hive_certificate_ttl_seconds 99
            """;

        MemberReport? read = await ReadAsync(Page, "text/plain");

        Assert.Equal(new MemberReport { Disk = new(10, 7), Snapshots = new(5, HasFailed: false), CertificateSeconds = 99 }, read);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("hive_state_differing_members 0", false)]
    public async Task Metrics_of_an_earlier_release_give_the_figures_of_status(string newerLine, bool differs)
    {
        string page = $"""
            hive_store_quota_bytes 9
            hive_store_used_bytes 4
            hive_backup_interval_seconds 60
            hive_backup_age_seconds 5
            hive_backup_verified_age_seconds 6
            hive_backup_damaged 1
            hive_state_equal_index 7
            hive_state_equal_members 3
            hive_state_differences_total 1
            {newerLine}
            """;

        MemberReport? read = await ReadAsync(page, "text/plain");

        Assert.Equal(new MemberReport { Store = new(4, 9), Backups = new(60, 5, 6, IsDamaged: true), Digest = new(7, 3, differs) }, read);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("null")]
    [InlineData("""{"disk":"full"}""")]
    public async Task Malformed_report_counts_as_missing(string body) => Assert.Null(await ReadAsync(body, MemberReport.MediaType));

    [Fact]
    public async Task Unknown_fields_and_nameless_loops_are_left_out() =>
        Assert.Empty((await ReadAsync("""{"newer":1,"loops":[null,{}]}""", MemberReport.MediaType))!.Loops!);

    private static async Task<MemberReport?> ReadAsync(string body, string type)
    {
        using var answer = new HttpResponseMessage { Content = new StringContent(body, Encoding.UTF8, type) };
        return await MemberReportCodec.ReadAsync(answer, CancellationToken.None);
    }
}
