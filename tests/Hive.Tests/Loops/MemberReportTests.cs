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
