using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Hive.Platform;

/// <summary>Writes and reads the <see cref="MemberReport"/> that members send to each other.</summary>
public static class MemberReportCodec
{
    public const int LongestBytes = 1 << 20;

    private const int MostLoops = 100;

    public static string Write(MemberReport report) => JsonSerializer.Serialize(report, MemberReportJson.Default.MemberReport);

    /// <param name="metrics">The address of a member's <c>/metrics</c>.</param>
    public static HttpRequestMessage Request(Uri metrics) => new(HttpMethod.Get, metrics)
    {
        Headers = { { "Accept", MemberReport.MediaType } },
    };

    /// <summary>Reads the answer to <see cref="Request"/>. Returns null for a refusal or a malformed report.</summary>
    /// <exception cref="HttpRequestException">The answer broke off, or is too long.</exception>
    public static async Task<MemberReport?> ReadAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        if (!answer.IsSuccessStatusCode) return null;
        await answer.Content.LoadIntoBufferAsync(LongestBytes, cancellation);
        string body = await answer.Content.ReadAsStringAsync(cancellation);
        return answer.Content.Headers.ContentType?.MediaType == MemberReport.MediaType ? FromJson(body) : FromEarlierRelease(body);
    }

    private static MemberReport? FromJson(string json)
    {
        try
        {
            MemberReport? report = JsonSerializer.Deserialize(json, MemberReportJson.Default.MemberReport);
            if (report?.Loops is not { } loops) return report;
            return report with { Loops = [.. loops.Where(loop => loop is { Name: not null }).Take(MostLoops)] };
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Members before version 0.3.0 answer with their metrics. These names are theirs, so add none.</summary>
    private static MemberReport FromEarlierRelease(string page)
    {
        var values = new Dictionary<string, long?>(StringComparer.Ordinal);
        foreach (string line in page.Split('\n'))
        {
            if (line.Split(' ') is not [var name, var text]) continue;
            if (long.TryParse(text, CultureInfo.InvariantCulture, out long value)) values[name] = value;
        }
        long? Value(string name) => values.GetValueOrDefault(name);

        (long? capacity, long? available) = (Value("hive_disk_capacity_bytes"), Value("hive_disk_available_bytes"));
        return new MemberReport
        {
            Disk = capacity is null || available is null ? null : new DiskReport(capacity.Value, available.Value),
            CertificateSeconds = Value("hive_certificate_ttl_seconds") ?? Value("kubelet_certificate_manager_server_ttl_seconds"),
            Snapshots = Value("hive_snapshot_failed") is { } failed ? new(Value("hive_snapshot_age_seconds"), failed > 0) : null,
            IsRebuilding = Value("hive_member_rebuilding") > 0,
            IsStalled = Value("hive_member_stalled") > 0,
        };
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(MemberReport))]
internal sealed partial class MemberReportJson : JsonSerializerContext;
